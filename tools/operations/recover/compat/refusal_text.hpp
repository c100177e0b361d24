#pragma once

#include "runtime/calls/call_journal.hpp"

#include <string>

namespace quadrille::compat {

/// Whether a step has failed because its provider refused a call. A recorded StepStuck tells that only in its text.
[[nodiscard]] inline bool names_refusal(const std::string& reason) {
  return reason.find(runtime::refused_call) != std::string::npos;
}

}  // namespace quadrille::compat
