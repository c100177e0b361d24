#pragma once

#include "quadrille/casefile/v1/case.pb.h"
#include "quadrille/casefile/v1/report.pb.h"

#include <functional>
#include <iosfwd>
#include <map>
#include <string>
#include <vector>

namespace quadrille::cases {

/// A participant's program, which runs its steps over cases (`PROGRAM case run`).
struct Program {
  std::string participant;
  std::string path;
  std::vector<std::string> timeouts;  ///< STEP=TIME, where the recorded system had others than its contract
  std::vector<std::string> options;   ///< further ones of `PROGRAM case run`
  std::map<std::string, std::string> environment = {};  ///< and its variables
  std::vector<casefile::v1::SuppliedAnswer> answers = {};  ///< to the calls that the recordings lack
  bool only_if_involved = false;  ///< nobody has named it, so a saga without its steps gets no report from it
  bool has_scratch = false;       ///< it runs SQL on a scratch database

  /// `payment=build/dev/bin/shop-payment`. Throws std::runtime_error for something else.
  static Program parse(const std::string& text);

  /// Writes the case as the program gets it, with the answers.
  void write(const casefile::v1::Case& one, std::ostream& output) const;

  /// All variables that a rerun adds to the tool's own environment. With them, the program cannot start as a service.
  [[nodiscard]] std::map<std::string, std::string> variables() const;
};

/// Reads `CALL=ANSWER` or `CALL@KEY=ANSWER`. Throws std::runtime_error for something else.
[[nodiscard]] casefile::v1::SuppliedAnswer parse_answer(const std::string& text);

/// A program has ended, or hangs, in this saga.
struct ProgramFailed : std::runtime_error {
  ProgramFailed(const std::string& what, Program its_program, casefile::v1::Case its_saga)
      : runtime_error(what), program(std::move(its_program)), saga(std::move(its_saga)) {}
  Program program;
  casefile::v1::Case saga;
};

/// The participant has recorded an event or a step in the case.
[[nodiscard]] bool takes_part(const casefile::v1::Case& one, const std::string& participant);

/// The participants of a program from `quadrille::run<A, B, C>` that are not external in the case. Any other program
/// is returned alone and without a name.
[[nodiscard]] std::vector<Program> programs_in(const std::string& path, const casefile::v1::Case& one);

/// Hands the cases to the program, all in one go; a report each, in their order. Copies the program's own output to
/// stderr. Throws std::runtime_error when it does not answer for all of them.
[[nodiscard]] std::vector<casefile::v1::Report> run(const Program& program,
                                                    const std::vector<casefile::v1::Case>& cases);

/// As run() does. A test runs its participants in its own process.
using ProgramRunner =
    std::function<std::vector<casefile::v1::Report>(const Program&, const std::vector<casefile::v1::Case>&)>;

}  // namespace quadrille::cases
