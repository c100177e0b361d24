#pragma once

#include <set>
#include <string>

namespace CLI {
class App;
}

namespace quadrille::runtime {

/// The QUADRILLE_ variables in the environment that no option of `app` or its subcommands reads.
[[nodiscard]] std::set<std::string> unread_variables(const CLI::App& app);

/// Removes line ends from the end of the variables that `app` reads, and warns on standard error about unread variables
/// that resemble one of them. Other unread variables may belong to another Quadrille program. Call it before parsing.
void prepare_environment(const CLI::App& app);

}  // namespace quadrille::runtime
