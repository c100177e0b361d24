#pragma once

#include "runtime/commands/stored_notice.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/inbox/catch_up.hpp"
#include "runtime/steps/exports.hpp"

#include <algorithm>

namespace quadrille::runtime {

/// Keeps timers behind the notices that were stored before they fell due. Used by one thread.
class NoticeHold {
 public:
  /// Removes the timers that have to wait. Throws what the store throws.
  void hold_back(const Engine::Context& context, std::vector<Deadline>& timers) {
    constexpr std::size_t max_read = 10'000;
    if (timers.empty()) return;
    const auto queue = notice_queue(context.part.name());
    const auto transaction = context.store.begin();
    auto due = transaction->pending().list(queue, {.reason = notice_is_due}, max_read);
    std::vector<StreamName> streams;
    streams.reserve(due.size());
    for (const auto& row : due) streams.push_back(row.stream);
    // A notice behind an early or a failing one cannot run yet.
    auto heads = transaction->pending().waiting_streams(queue, streams);
    std::erase_if(due, [&](const WaitingMessage& row) { return heads[row.stream] < row.version; });
    if (due.empty()) return;
    const auto now = context.clock.steady();
    // The patience counts only while timers are being held, and not through an outage of the database.
    if (constexpr std::chrono::seconds longest_gap{5}; std::exchange(found_at_, now) + longest_gap < now)
      oldest_.clear();
    if (std::exchange(oldest_, due.front().message_id) != due.front().message_id) oldest_since_ = now;
    if (now >= oldest_since_ + catch_up_patience) return;
    std::erase_if(timers, [&](const Deadline& timer) { return timer.due_at >= due.front().first_failed_at; });
  }

 private:
  std::string oldest_;  ///< its message id
  Instant oldest_since_{};
  Instant found_at_{};
};

}  // namespace quadrille::runtime
