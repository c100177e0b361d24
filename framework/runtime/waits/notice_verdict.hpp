#pragma once

#include "history/ruling.hpp"
#include "quadrille/meaning.hpp"

namespace quadrille::runtime {

/// What is known about a notice once its reader has run.
struct NoticeFacts {
  Meaning::Kind meaning = Meaning::Kind::still_open;
  history::WaitState wait = history::WaitState::open;
  bool is_known_success = false;  ///< a recorded success names the same payment
  bool has_failed = false;        ///< a failure of the wait is recorded
  bool has_result = false;        ///< that, or a notice has run since the wait has ended
  bool can_fail = false;          ///< the step has a failure event
  bool can_be_late = false;       ///< the step has an event for a late success
  bool has_made_call = false;     ///< an earlier attempt of this notice has, and its call stands
  bool is_closed = false;         ///< a withdrawal or a late failure has committed its changes
  bool is_unclaimed = false;      ///< no saga has waited for it in time
};

enum class NoticeVerdict : std::uint8_t {
  nothing,
  run,
  run_late,        ///< a success is recorded as late and undone, and a failure commits without an event
  end_withdrawal,  ///< a failure is a repetition of the withdrawal, whose calls then need no operator
  read_again,      ///< a call has been made for a payment whose id and result the reader no longer tells
  park_for_operator,
  park_second_payment,
  park_late_success,
  park_failure_after_success,
  park_unclaimed_success,
};

[[nodiscard]] NoticeVerdict judge_notice(const NoticeFacts& facts);

}  // namespace quadrille::runtime
