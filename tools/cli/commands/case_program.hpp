#pragma once

#include "quadrille/casefile/v1/case.pb.h"
#include "replay/cases/program.hpp"

#include <CLI/CLI.hpp>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace quadrille::tool {

/// The participants' programs that a command runs, as every such command takes them.
struct ProgramOptions {
  std::vector<std::string> participants;
  std::vector<std::string> timeouts;

  void add_to(CLI::App& command);
  /// Those that were named, or else those of the project that take part in one of the sagas.
  [[nodiscard]] std::vector<cases::Program> programs_for(const std::vector<casefile::v1::Case>& sagas) const;
  /// Throws CLI::ValidationError where one is named twice.
  [[nodiscard]] std::vector<cases::Program> programs() const;
};

/// What `PROGRAM case run` does itself.
struct FuzzArguments {
  std::uint32_t tries = 0;
  std::uint64_t seed = 1;
  std::string tolerate;
  std::string latest;
  std::filesystem::path save;

  void add_to(CLI::App& command);
  /// For the program; none where nothing is to be disturbed.
  [[nodiscard]] std::vector<std::string> options() const;
  /// Writes the first case of which a report found something, where a file for it was named: none of `files`, where the
  /// cases are from. Whether it did.
  bool save_smallest(const std::vector<casefile::v1::Case>& all, const std::vector<casefile::v1::Report>& reports,
                     const std::vector<std::filesystem::path>& files) const;
};

}  // namespace quadrille::tool
