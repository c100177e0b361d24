#pragma once

#include "quadrille/casefile/v1/report.pb.h"
#include "replay/cases/program.hpp"

namespace quadrille::cases {

/// Reruns the cases under gdb, which stops at the start of `step` if one is given. That is a run of the first case;
/// with several cases, gdb also stops at the step's later runs. Returns gdb's exit code, or throws std::runtime_error.
int run_gdb(const Program& program, const std::vector<casefile::v1::Case>& cases, const casefile::v1::Run* step);

}  // namespace quadrille::cases
