#pragma once

#include "quadrille/casefile/v1/report.pb.h"
#include "replay/cases/program.hpp"

namespace quadrille::cases {

/// Replaces this process with gdb, which reruns the case and stops at the start of `step` if one is given. Throws
/// std::runtime_error if gdb cannot be started.
[[noreturn]] void exec_gdb(const Program& program, const casefile::v1::Case& one, const casefile::v1::Run* step);

}  // namespace quadrille::cases
