#pragma once

#include <CLI/CLI.hpp>

#include <string>
#include <vector>

namespace quadrille::tool {

/// Commands that --help lists under one heading, in this order.
struct CommandGroup {
  std::string name;
  std::vector<void (*)(CLI::App&, int&)> commands;
};

/// Runs the command that the arguments name, reports its errors, and returns the exit code.
int run_command_line(const std::string& description, const std::vector<CommandGroup>& groups, int argc, char** argv);

}  // namespace quadrille::tool
