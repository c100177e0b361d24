#pragma once

#include "quadrille/casefile/v1/report.pb.h"
#include "runtime/steps/part.hpp"

#include <set>
#include <string>
#include <vector>

namespace quadrille::rerun {

/// In what a varied run ended otherwise than another of the same program: events it recorded, the last one of each
/// stream, what is held, what waits for ever. Times do not count, nor does anything of the types in `tolerated`
/// (without package). Empty when both ended the same.
[[nodiscard]] std::vector<std::string> divergence(const casefile::v1::Report& undisturbed,
                                                  const casefile::v1::Report& disturbed,
                                                  const std::set<std::string>& tolerated);

/// Whether the contract explains the divergence: a timer or a rule has let another step win, or independent steps have
/// changed places. It never explains a step that keeps failing, or the same end with another amount left over.
[[nodiscard]] bool is_legal(const runtime::Part& part, const casefile::v1::Report& undisturbed,
                            const casefile::v1::Report& disturbed, const std::set<std::string>& tolerated);

/// Describes the first event of a varied run that one of the four rules forbids. Empty if there is none.
[[nodiscard]] std::string broken_rule(const runtime::Part& part, const casefile::v1::Report& report);

}  // namespace quadrille::rerun
