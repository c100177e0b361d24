#pragma once

#include "quadrille/control/v1/history.pb.h"

namespace quadrille::casefile {

/// What an export leaves of an error that may quote personal data.
inline constexpr const char* redacted_error = "(redacted)";

/// The record's outcome, also if it was written without one. An edit has none.
[[nodiscard]] control::v1::StepRecord::Outcome outcome_of(const control::v1::StepRecord& record);

}  // namespace quadrille::casefile
