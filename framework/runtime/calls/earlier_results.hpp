#pragma once

#include "quadrille/detail/step_runtime.hpp"

#include <deque>
#include <exception>

namespace quadrille::runtime {

/// How an outside call or read has ended. A run that is discarded leaves these to the next run of its attempt, so that
/// a provider is not asked again. The call records cannot do that: they have no reads, no errors and no long answers.
struct EarlierResult {
  std::string request;
  bool has_ended = false;  ///< otherwise the run has ended within the call's function
  std::optional<std::string> answer{};
  std::optional<detail::CallResponse> response{};
  std::exception_ptr error{};

  /// Does what the call's function has done.
  [[nodiscard]] std::string repeat(detail::OutsideCall& call) const {
    call.response = response;
    if (!error) return answer.value_or("");
    call.answer = answer;
    std::rethrow_exception(error);
  }
};

/// In the order of the calls.
using EarlierResults = std::deque<EarlierResult>;

}  // namespace quadrille::runtime
