#pragma once

#include <functional>
#include <string>

namespace quadrille::terminal {

/// What a command says, and its exit code.
struct Look {
  std::string text;
  int exit_code = 0;
};

/// Prints it; with `again` every two seconds anew, until the process is ended. What fails then is shown in its place,
/// but for the first look, which throws. Returns the exit code.
int show(bool again, const std::function<Look()>& look);

/// Whether a command that takes table or json prints a table: where none of them is said, on a terminal only.
[[nodiscard]] bool as_table(const std::string& format);

}  // namespace quadrille::terminal
