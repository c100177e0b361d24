#pragma once

#include <CLI/CLI.hpp>

namespace quadrille::tool {

/// Adds --project to each command below `app` that has --nats-url, --tracker or --server, unless it has one of its own.
/// It fills the command's options from the project's folders production/ and contracts/ before the command runs. Flags
/// take precedence. The environment does not, because it may belong to `quadrille dev`.
void add_project_options(CLI::App& app);

}  // namespace quadrille::tool
