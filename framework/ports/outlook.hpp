#pragma once

#include "core/clock.hpp"

#include <algorithm>
#include <cstdint>

namespace quadrille {

/// What a poll of the store could find: the result of the last Store::survey(), and the commits of this process since
/// then. The default values rule nothing out.
struct Outlook {
  TimePoint next_timer{};                     ///< no timer is due earlier
  TimePoint next_pending{};                   ///< no pending message is due earlier
  bool has_outbox = true;                     ///< at the survey; the relay learns of later entries from their commits
  std::uint64_t first_in_outbox = 0;          ///< no entry has a lower position, now or later
  bool is_idle = false;                       ///< nothing has changed or been due for some seconds
  TimePoint unseen_timer = TimePoint::max();  ///< another process has committed, and may have armed a timer this early

  [[nodiscard]] TimePoint timers_from() const { return std::min(next_timer, unseen_timer); }
};

}  // namespace quadrille
