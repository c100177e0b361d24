#pragma once

#include "quadrille/casefile/v1/case.pb.h"
#include "quadrille/casefile/v1/report.pb.h"

#include <string>

namespace quadrille::cases {

/// The text of a rerun without the personal values of the saga's events and commands, and of those that the rerun has
/// returned. An error or a difference repeats such values.
[[nodiscard]] std::string without_personal(std::string text, const casefile::v1::Case& saga,
                                           const casefile::v1::Report& report);

}  // namespace quadrille::cases
