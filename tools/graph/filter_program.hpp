#pragma once

#include <string>
#include <vector>

namespace quadrille::graph {

/// A program that is called as `ARGUMENTS INPUT`, and prints its result.
struct FilterProgram {
  std::vector<std::string> arguments;
  std::string if_missing;  ///< the error message if it is not installed
  std::string if_failed;   ///< the advice if it fails
};

/// Returns the program's output. Throws std::runtime_error if it is missing, fails or takes more than a minute.
[[nodiscard]] std::string run_filter(const FilterProgram& program, const std::string& input);

}  // namespace quadrille::graph
