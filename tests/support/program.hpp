#pragma once

#include "local_servers/embedded/child_process.hpp"
#include "support/places.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

/// Built programs, run in the source tree as a user runs them.
namespace quadrille {

struct Answer {
  int exit_code = -1;
  std::string output;
};

/// Runs a program in the root of the tree.
inline Answer run(std::vector<std::string> arguments, std::map<std::string, std::string> environment = {}) {
  const embedded::TemporaryFolder folder;
  const auto output = folder.path() / "output";
  embedded::ChildProcess process({.arguments = std::move(arguments),
                                  .environment = std::move(environment),
                                  .output = output,
                                  .directory = root()});
  const auto code = process.wait(std::chrono::minutes(4)).value_or(-1);
  return {code, content(output)};
}

/// Runs the tool.
inline Answer tool(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), (binaries() / "quadrille").string());
  return run(std::move(arguments));
}

}  // namespace quadrille
