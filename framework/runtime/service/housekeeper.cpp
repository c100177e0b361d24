#include "runtime/service/housekeeper.hpp"

#include "ports/reason.hpp"
#include "runtime/common/ends_process.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/steps/supervision.hpp"

#include <algorithm>
#include <map>

namespace quadrille::runtime {

Housekeeper::Housekeeper(Engine& engine, OutboxSource& source, NoticeHealth& notices)
    : context_(engine.context()),
      source_(source),
      notices_(notices),
      // Without threads the store is in memory, and one call prunes all of it.
      prune_interval_(std::chrono::seconds(engine.settings().drive == Drive::threads ? 5 : 3'600)),
      uncounted_(engine.environment().uncounted),
      unclaimed_(engine),
      next_sample_(context_.clock.steady()),
      next_report_(next_sample_),
      next_prune_(next_sample_) {
  if (engine.settings().drive == Drive::steps) return;
  superseded_.emplace(engine);
  task_.start([this] { return step() ? std::optional(Recurring::Pause(200)) : std::nullopt; });
}

bool Housekeeper::step() {
  const auto look_at_store = [this] {
    context_.store.rest_what_is_behind();
    sample();
    // Beside an old snapshot, this walks the index entries of all calls that have ended since.
    if (const auto now = context_.clock.steady(); now >= next_calls_) {
      next_calls_ = now + std::chrono::seconds(10);
      sample_calls();
    }
    if (superseded_) superseded_->release(has_stuck_messages_, has_blocked_messages_);
  };
  const auto count_commands = [this] {
    uncounted_.count_committed(context_.store, context_.instruments.metrics, context_.clock.now());
  };
  return run_if_due(next_sample_, std::chrono::seconds(2), look_at_store) &&
         run_if_due(next_report_, {}, [this] { unclaimed_.report(); }) &&
         run_if_due(next_report_, {}, count_commands) &&
         run_if_due(next_prune_, prune_interval_, [this] { context_.store.maintain(); });
}

bool Housekeeper::run_if_due(SteadyTime& next, std::chrono::milliseconds interval, const std::function<void()>& chore) {
  const auto now = context_.clock.steady();
  constexpr int rarer_when_idle = 24;
  const auto skipped_rounds = context_.store.outlook().is_idle ? rarer_when_idle - 1 : 0;
  if (now < next + skipped_rounds * interval) return true;
  next = now + interval;
  try {
    chore();
  } catch (const std::exception& error) {
    if (ends_process(error)) {
      context_.stopper.stop_because(error.what());
      return false;
    }
    context_.log.warn(std::string("housekeeping: ") + error.what());
  }
  return true;
}

void Housekeeper::sample() {
  context_.instruments.metrics.set(telemetry::Gauge::slot_lag, static_cast<double>(source_.lag_bytes().value_or(0)));
  const auto transaction = context_.store.begin();
  sample_outbox(*transaction);
  sample_pending(*transaction);
  sample_holds(*transaction);
}

void Housekeeper::sample_outbox(Transaction& transaction) const {
  const auto& metrics = context_.instruments.metrics;
  const auto backlog = transaction.outbox().backlog(max_counted_rows);
  metrics.set(telemetry::Gauge::outbox_pending, static_cast<double>(backlog.entries));
  const auto age = backlog.oldest ? std::chrono::duration<double>(context_.clock.now() - *backlog.oldest).count() : 0;
  metrics.set(telemetry::Gauge::outbox_oldest_age, std::max(0.0, age));
}

void Housekeeper::sample_pending(Transaction& transaction) {
  // Every label starts at 0, so that its gauge falls when its last message is gone.
  std::map<std::string_view, std::uint64_t> waiting{{"retry", 0}, {"gap", 0}, {"behind", 0}, {"parked", 0}};
  std::map<ReasonClass, std::uint64_t> stuck;
  for (const auto reason : all_reason_classes) stuck[reason] = 0;
  std::uint64_t notices = 0;
  for (const auto& queue : queues_of(context_.part.name()))
    for (const auto& count : transaction.pending().count_waiting(queue, max_counted_rows)) {
      waiting[name_of(count.state)] += count.messages;
      if (queue == notice_queue(context_.part.name()) && count.state != Waiting::parked) notices += count.messages;
      if (count.stuck) stuck[count.reason_class] += count.messages;
    }
  notices_.note_stored(notices);
  has_blocked_messages_ = waiting.at("behind") > 0;
  has_stuck_messages_ = std::ranges::any_of(stuck, [](const auto& count) { return count.second > 0; });
  const auto& metrics = context_.instruments.metrics;
  for (const auto& [state, count] : waiting)
    metrics.set(telemetry::Gauge::waiting_messages, static_cast<double>(count), {state});
  for (const auto& [reason, count] : stuck)
    metrics.set(telemetry::Gauge::stuck_messages, static_cast<double>(count), {name_of(reason)});
  sample_providers(transaction, waiting.at("retry") > 0);
}

void Housekeeper::sample_holds(Transaction& transaction) {
  constexpr std::size_t max_holds = 1000;
  const auto expired = transaction.quantities().expired(context_.clock.now(), max_holds);
  context_.instruments.metrics.set(telemetry::Gauge::holds_expired, static_cast<double>(expired.size()));
  for (const auto& hold : expired)
    if (hold.expires_at > reported_until_)
      context_.log.warn(std::to_string(hold.amount) + " of " + hold.resource +
                            " is still held, although the hold has expired or its saga has ended",
                        {.saga = hold.holder});
  if (!expired.empty()) reported_until_ = expired.back().expires_at;
}

void Housekeeper::sample_calls() const {
  constexpr std::size_t max_counted = 1000;
  const auto calls = unknown_calls(*context_.store.begin(), context_.clock.now(), max_counted);
  context_.instruments.metrics.set(telemetry::Gauge::calls_unknown, static_cast<double>(calls.size()));
}

void Housekeeper::sample_providers(Transaction& transaction, bool may_have_waits) {
  const auto now = context_.clock.now();
  const auto& outages = context_.part.outages();
  if (!may_have_waits && away_.empty() && outages.away(now).empty()) return;
  const auto before = std::exchange(away_, away_providers(transaction, context_.part.name(), outages, now));
  const auto show = [&](const std::string& name, const AwayProvider& provider) {
    const auto& metrics = context_.instruments.metrics;
    metrics.set(telemetry::Gauge::provider_away, std::chrono::duration<double>(now - provider.since).count(), {name});
    metrics.set(telemetry::Gauge::provider_waiting, static_cast<double>(provider.waiting), {name});
  };
  for (const auto& [name, provider] : away_) {
    show(name, provider);
    if (!before.contains(name)) context_.log.warn("provider " + name + " fails every request, so its calls wait");
  }
  for (const auto& [name, provider] : before) {
    if (away_.contains(name)) continue;
    show(name, {.since = now});
    context_.log.info("no call waits for provider " + name + " any more");
  }
}

}  // namespace quadrille::runtime
