#include "runtime/waits/notice_verdict.hpp"

namespace quadrille::runtime {
namespace {

using enum NoticeVerdict;
using history::WaitState;

NoticeVerdict judge_success(const NoticeFacts& facts) {
  if (facts.is_unclaimed) return park_unclaimed_success;
  if (facts.is_known_success) return nothing;
  switch (facts.wait) {
    case WaitState::open:
    case WaitState::open_after_failure:
      return run;
    case WaitState::succeeded:
      return park_second_payment;
    case WaitState::ended:
      break;
  }
  return facts.can_be_late ? run_late : park_late_success;
}

NoticeVerdict judge_failure(const NoticeFacts& facts) {
  if (facts.is_unclaimed) return nothing;
  if (facts.is_known_success) return facts.has_failed ? nothing : park_failure_after_success;
  if (facts.wait == WaitState::open) return facts.can_fail ? run : nothing;
  // The first failure after a cancellation runs, so that it can close the payment's row, unless the withdrawal has.
  const bool is_first = facts.wait != WaitState::succeeded && !facts.has_result;
  if (!is_first || !facts.can_fail || !facts.can_be_late) return nothing;
  return facts.is_closed ? end_withdrawal : run_late;
}

NoticeVerdict judge_meaning(const NoticeFacts& facts) {
  switch (facts.meaning) {
    case Meaning::Kind::succeeded:
      return judge_success(facts);
    case Meaning::Kind::failed:
      return judge_failure(facts);
    case Meaning::Kind::needs_operator:
      return park_for_operator;
    case Meaning::Kind::still_open:
      break;
  }
  return nothing;
}

}  // namespace

NoticeVerdict judge_notice(const NoticeFacts& facts) {
  const auto verdict = judge_meaning(facts);
  if (facts.is_unclaimed) return verdict;
  if (!facts.has_made_call || verdict == run || verdict == run_late || verdict == park_for_operator) return verdict;
  if (facts.meaning == Meaning::Kind::still_open) return read_again;
  // A capture has happened, so the step has to record its outcome.
  if (facts.wait == WaitState::ended) return facts.can_be_late ? run_late : verdict;
  return facts.wait == WaitState::succeeded ? verdict : run;
}

}  // namespace quadrille::runtime
