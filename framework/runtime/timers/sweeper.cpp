#include "runtime/timers/sweeper.hpp"

#include "runtime/common/ends_process.hpp"

#include <algorithm>

namespace quadrille::runtime {

Sweeper::Sweeper(Engine& engine, Dispatcher& dispatcher) : engine_(engine), dispatcher_(dispatcher) {
  for (const auto& step : engine.context().part.declared().steps)
    if (step.start == contract::Start::timer) steps_.push_back(step.name);
  if (engine.settings().drive == Drive::threads) task_.start([this] { return step(); });
}

std::optional<std::chrono::milliseconds> Sweeper::step() {
  constexpr std::chrono::milliseconds interval{200};
  const auto& context = engine_.context();
  context.instruments.heartbeats.beat(telemetry::Loop::sweeper);
  try {
    const bool has_moved = sweep();
    if (engine_.settings().drive == Drive::steps)
      dispatcher_.run_timers();  // apart from the deliveries, so that a simulation can play both orders
    else if (has_moved)
      dispatcher_.wake();
    if (has_moved) return std::chrono::milliseconds(0);
  } catch (const std::exception& error) {
    if (ends_process(error)) {
      context.stopper.stop_because(error.what());
      return std::nullopt;
    }
    context.log.warn(std::string("timer worker: ") + error.what());
  }
  return interval;
}

std::vector<Deadline> Sweeper::take_due(Transaction& transaction, TimePoint time) const {
  constexpr std::size_t page = 1000;
  // A second instance would skip the rows that the first one has locked, and move a saga's later timer first.
  const std::string lock = "timers\x1f";
  if (!transaction.key_locks().lock(std::span(&lock, 1)).busy.empty()) return {};
  return transaction.deadlines().take_due(time, page, steps_);
}

bool Sweeper::sweep() {
  const auto& context = engine_.context();
  auto& store = context.store;
  const auto now = context.clock.now();
  const bool may_be_due = !steps_.empty() && store.outlook().timers_from() <= now;
  const auto seen = may_be_due ? take_due(*store.begin(), now) : std::vector<Deadline>();
  dispatcher_.catch_up(seen.empty() ? TimePoint{} : seen.back().due_at);
  const auto until = std::min(now, engine_.environment().backlog.received_until.load());
  if (seen.empty() || seen.front().due_at > until) return false;

  const auto transaction = store.begin();
  std::vector<WaitingMessage> due;
  for (const auto& timer : take_due(*transaction, until)) {
    transaction->deadlines().remove(timer.id);
    due.push_back(pending_timer(timer, PendingKind::timer, now));
  }
  if (due.empty()) return false;
  transaction->pending().add_waiting(timer_queue, due);
  transaction->commit();
  return true;
}

}  // namespace quadrille::runtime
