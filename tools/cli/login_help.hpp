#pragma once

#include <CLI/CLI.hpp>

namespace quadrille::tool {

/// Lists the flags of a NATS login in the program's own help, and only refers to them in the help of its commands.
void list_login_flags_once(CLI::App& app);

}  // namespace quadrille::tool
