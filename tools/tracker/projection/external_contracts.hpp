#pragma once

#include "quadrille/v1/registration.pb.h"

#include <filesystem>
#include <vector>

namespace quadrille::tracker {

/// Reads the contracts of external services from a folder or a descriptor set.
/// Throws std::runtime_error if the contracts are invalid.
[[nodiscard]] std::vector<quadrille::v1::Registration> external_contracts(const std::filesystem::path& path);

}  // namespace quadrille::tracker
