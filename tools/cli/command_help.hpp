#pragma once

#include <CLI/CLI.hpp>

namespace quadrille::tool {

/// Sets how the commands show their options. The flags of a NATS login are listed once, in the program's own help.
void format_command_help(CLI::App& app);

}  // namespace quadrille::tool
