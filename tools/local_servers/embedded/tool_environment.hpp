#pragma once

#include <map>
#include <string>

namespace quadrille::embedded {

/// Adds the variable that keeps a participant's program from starting as the live service. A program with its own
/// main() may ignore the command in its arguments, and a rerun of one order would then charge all waiting ones.
[[nodiscard]] std::map<std::string, std::string> tool_environment(std::map<std::string, std::string> variables = {});

}  // namespace quadrille::embedded
