#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille {

/// Upgrades the card example from the tree `old` while its calls to the provider are in flight. Returns what went
/// wrong. With `is_audited`, its tables have triggers, so that no statement of its steps is plain.
[[nodiscard]] std::vector<std::string> upgrade_card(const std::filesystem::path& old, bool is_audited);

}  // namespace quadrille
