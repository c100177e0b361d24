#include "runtime/inbox/catch_up.hpp"

#include "quadrille/error.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::runtime {
namespace {

std::uint64_t end_of_stream(Broker& broker, const ConsumerProgress& consumer) try {
  return broker.last_sequence(consumer.name);
} catch (const Error&) {
  return consumer.delivered + consumer.pending;  // the least that it can be
}

bool has_acknowledged(const ConsumerProgress& consumer, std::uint64_t end) {
  // Older servers do not move the floor past a message that was delivered twice.
  return consumer.ack_floor >= end || (consumer.unacknowledged == 0 && consumer.delivered >= end);
}

}  // namespace

void CatchUp::note_absence() {
  const std::scoped_lock lock(mutex_);
  mark_.returned_at = interrupted_at_ = clock_.now();
}

void CatchUp::note_own(const std::vector<std::string>& consumers) {
  const std::scoped_lock lock(mutex_);
  interrupted_at_ = clock_.now();
  if (submitted_.empty() && !consumers.empty()) mark_.returned_at = interrupted_at_;
  submitted_.clear();
  for (const auto& name : consumers) submitted_[name] = 0;
}

void CatchUp::note_submitted(const std::map<std::string, std::uint64_t>& sequences) {
  const std::scoped_lock lock(mutex_);
  for (auto& [name, newest] : submitted_)
    if (const auto found = sequences.find(name); found != sequences.end()) newest = std::max(newest, found->second);
}

CatchUp::Progress CatchUp::step(const Consumers& consumers, TimePoint wanted) {
  if (!broker_.connected()) {
    note_absence();
    return progress_;
  }
  std::unique_lock lock(mutex_);
  const auto interrupted_at = interrupted_at_;
  const auto submitted = submitted_;
  auto returned_at = mark_.returned_at.load();
  lock.unlock();
  if (progress_.handled < interrupted_at) progress_.received = {};  // the engine may have given messages back
  if (progress_.handled >= std::max(wanted, interrupted_at) && returned_at == TimePoint::min()) return progress_;

  follow_imports(consumers, interrupted_at);
  if (imported_ < interrupted_at) return progress_;
  open(handling_, consumers.events, imported_, interrupted_at);
  open(receiving_, consumers.events, imported_, interrupted_at);
  const auto reports = broker_.progress(consumers.events);
  follow(handling_, reports, has_acknowledged);
  follow(receiving_, reports, [&](const ConsumerProgress& consumer, std::uint64_t end) {
    const auto own = submitted.find(consumer.name);
    return has_acknowledged(consumer, end) || (own == submitted.end() ? consumer.delivered : own->second) >= end;
  });
  if (handling_.goals.empty() || is_overdue(handling_)) {
    mark_.returned_at.compare_exchange_strong(returned_at, TimePoint::min());
    handling_.is_open = false;
    progress_.handled = handling_.began;
  }
  receiving_.is_open = !receiving_.goals.empty() && !is_overdue(receiving_);
  if (receiving_.goals.empty() && progress_.handled >= interrupted_at) progress_.received = receiving_.began;
  return progress_;
}

void CatchUp::follow_imports(const Consumers& consumers, TimePoint earliest) {
  if (consumers.imports.empty()) {
    imported_ = std::max(clock_.now(), earliest);
    return;
  }
  open(importing_, consumers.imports, std::max(clock_.now(), earliest), earliest);
  if (!importing_.goals.empty()) {
    const auto reports = broker_.progress(consumers.imports);
    for (const auto& name : consumers.failing)
      if (std::ranges::count(reports, name, &ConsumerProgress::name) == 0) importing_.goals.erase(name);
    follow(importing_, reports, has_acknowledged);
    imports_acknowledged_at_ = clock_.now();
  }
  const auto is_published = [this] {
    return store_.begin()->outbox().backlog(1).oldest.value_or(TimePoint::max()) > imports_acknowledged_at_;
  };
  importing_.is_open = !is_overdue(importing_) && (!importing_.goals.empty() || !is_published());
  if (!importing_.is_open) imported_ = importing_.began;
}

void CatchUp::open(Round& round, const std::vector<std::string>& consumers, TimePoint began, TimePoint earliest) const {
  if (round.is_open && round.began >= earliest) return;
  round = {.is_open = true, .began = began, .moved_at = clock_.steady(), .reported_at = clock_.steady(), .goals = {}};
  for (const auto& name : consumers) round.goals.try_emplace(name);
}

bool CatchUp::is_overdue(const Round& round) const { return clock_.steady() >= round.moved_at + catch_up_patience; }

void CatchUp::follow(Round& round, std::span<const ConsumerProgress> consumers, const HasReached& has_reached) {
  // A broker that reports nothing may hold any number of messages.
  bool has_moved = consumers.empty() && !round.goals.empty();
  if (!has_moved) round.reported_at = clock_.steady();
  for (const auto& consumer : consumers) {
    const auto found = round.goals.find(consumer.name);
    if (found == round.goals.end()) continue;
    auto& goal = found->second;
    if (consumer.pending == 0)
      goal.end = std::min(goal.end, consumer.delivered);
    else if (goal.end == UINT64_MAX)
      goal.end = end_of_stream(broker_, consumer);
    const auto position = std::min(consumer.delivered, goal.end) + std::min(consumer.ack_floor, goal.end);
    has_moved |= std::exchange(goal.position, position) != position;
    if (has_reached(consumer, goal.end)) round.goals.erase(found);
  }
  if (has_moved) round.moved_at = clock_.steady();
  if (!round.goals.empty() && clock_.steady() >= round.reported_at + catch_up_patience)
    throw Error(Disposition::retry, "timers wait, because the broker does not report the consumer " +
                                        round.goals.begin()->first +
                                        "; check that it exists, and that this participant may read its CONSUMER.INFO");
}

}  // namespace quadrille::runtime
