#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille {

/// Switches the card example between the tree `old` and this one, while orders come in and messages are pending for
/// many reasons. Returns what went wrong.
[[nodiscard]] std::vector<std::string> upgrade_pending(const std::filesystem::path& old);

}  // namespace quadrille
