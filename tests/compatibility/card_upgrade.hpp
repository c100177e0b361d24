#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille {

/// Upgrades the card example from the tree `old` while its calls to the provider are in flight. Returns what went
/// wrong.
[[nodiscard]] std::vector<std::string> upgrade_card(const std::filesystem::path& old);

}  // namespace quadrille
