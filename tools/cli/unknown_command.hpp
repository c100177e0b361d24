#pragma once

#include <CLI/CLI.hpp>

#include <string>

namespace quadrille::tool {

/// Of arguments that CLI11 refused because a command is missing: which word stands in its place, and what it may have
/// meant. Empty where there is none.
[[nodiscard]] std::string unknown_command(const CLI::App& app);

}  // namespace quadrille::tool
