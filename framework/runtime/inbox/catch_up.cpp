#include "runtime/inbox/catch_up.hpp"

#include "quadrille/error.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::runtime {
namespace {

/// A round ends this long after its last delivery, so that a slow step cannot hold up all timers. The broker has
/// redelivered the messages of a dead instance by then.
constexpr std::chrono::seconds catch_up_patience{45};
constexpr std::chrono::seconds tolerated_lag{5};

std::uint64_t end_of_stream(Broker& broker, const ConsumerProgress& consumer) try {
  return broker.last_sequence(consumer.name);
} catch (const Error&) {
  return consumer.delivered + consumer.pending;  // the least that it can be
}

}  // namespace

void CatchUp::note_delivery(const Delivery& delivery) {
  const bool lags = delivery.pending > 0 && delivery.published_at != TimePoint{} &&
                    delivery.published_at + tolerated_lag < clock_.now();
  auto no_backlog = TimePoint::max();
  if (lags) mark_.handled_until.compare_exchange_strong(no_backlog, delivery.published_at);
}

void CatchUp::step(const std::vector<std::string>& consumers) {
  if (!consumers.empty() && !broker_.connected()) {
    is_in_round_ = false;
    mark_.note_absence(clock_.now());
    return;
  }
  if (mark_.handled_until.load() == TimePoint::max()) return;
  if (!std::exchange(is_in_round_, true)) {
    goals_.clear();
    for (const auto& name : consumers) goals_[name].end = UINT64_MAX;
    began_ = clock_.now();
    moved_at_ = clock_.steady();
  }
  const auto progress = broker_.progress(consumers);
  // A broker that reports nothing may hold any number of messages.
  if (follow(progress) || (progress.empty() && !goals_.empty())) moved_at_ = clock_.steady();
  const bool is_overdue = clock_.steady() >= moved_at_ + catch_up_patience;
  if (!goals_.empty() && !is_overdue) return;
  // The postponed steps go before the timers, because their messages were in the broker too.
  mark_.returned_at = TimePoint::min();
  if (!is_overdue && has_postponed_()) return;
  const bool has_fallen_behind = !is_overdue && clock_.now() > began_ + tolerated_lag &&
                                 std::ranges::any_of(progress, [](const auto& one) { return one.pending > 0; });
  is_in_round_ = false;
  mark_.handled_until = has_fallen_behind ? began_ : TimePoint::max();
}

bool CatchUp::follow(const std::vector<ConsumerProgress>& consumers) {
  bool has_moved = false;
  for (const auto& consumer : consumers) {
    const auto found = goals_.find(consumer.name);
    if (found == goals_.end()) continue;
    auto& goal = found->second;
    if (consumer.pending == 0)
      goal.end = std::min(goal.end, consumer.delivered);
    else if (goal.end == UINT64_MAX)
      goal.end = end_of_stream(broker_, consumer);
    const auto delivered = std::min(consumer.delivered, goal.end);
    has_moved |= std::exchange(goal.delivered, delivered) != delivered;
    // Older servers do not move the floor past a message that was delivered twice.
    if (consumer.ack_floor >= goal.end || (consumer.unacknowledged == 0 && consumer.delivered >= goal.end))
      goals_.erase(found);
  }
  return has_moved;
}

}  // namespace quadrille::runtime
