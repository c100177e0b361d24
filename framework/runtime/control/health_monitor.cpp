#include "runtime/control/health_monitor.hpp"

#include "core/redact.hpp"
#include "core/time_text.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/exports/exports.hpp"

#include <array>
#include <cstdlib>
#include <format>

namespace quadrille::runtime {
namespace {

struct HealthCheck {
  const char* name;
  bool decides_readiness;  ///< false if the instance can still take new sagas to their end
  bool needs_broker = false;
};

constexpr std::array<HealthCheck, 16> health_checks{{{"database", true},
                                                     {"broker", true, true},
                                                     {"topology", true, true},
                                                     {"leases", true},
                                                     {"transactions", true},
                                                     {"outbox", true, true},
                                                     {"relay", true, true},
                                                     {"steps", false},
                                                     {"restarts", false},
                                                     {"retries", false},
                                                     {"timers", false},
                                                     {"slot", false},
                                                     {"imports", false},
                                                     {"webhooks", false},
                                                     {"snapshot", false},
                                                     {"stream", false}}};

/// Why the broker has rejected the oldest event of the outbox, if it has.
std::optional<std::string> rejection_of_oldest(Transaction& transaction, const std::string& participant) {
  for (const auto& entry : transaction.outbox().oldest(1))
    for (const auto& row :
         transaction.pending().list(export_queue(participant), {.message_ids = {rejection_id(entry.event)}}, 1))
      return row.reason;
  return std::nullopt;
}

/// True if all that is overdue in the outbox is behind events that the broker has rejected. A full stream also rejects
/// the StepStuck that reports them, which is then overdue in a stream of its own.
bool only_rejected_events_wait(Transaction& transaction, const std::string& participant, TimePoint now) {
  constexpr std::size_t most = 500;
  const auto usual_wait = StallDetector::patience() * 2 / 3;  // so an event that has come with the stall is overdue
  const auto entries = transaction.outbox().oldest(most);
  PendingMessages::Filter filter;
  for (const auto& entry : entries) filter.message_ids.push_back(rejection_id(entry.event));
  if (entries.empty()) return true;
  std::set<std::string> reported;
  for (const auto& row : transaction.pending().list(export_queue(participant), filter, most))
    reported.insert(row.message_id);
  std::set<StreamName> rejected;
  for (const auto& [position, event] : entries) {
    if (reported.contains(rejection_id(event))) rejected.insert(event.stream);
    // This is the oldest event of any other stream, so the rest is in time if it is.
    if (!rejected.contains(event.stream)) return now - event.recorded_at < usual_wait;
  }
  return transaction.outbox().backlog(most).entries < most;  // a page of large events ends early
}

}  // namespace

std::chrono::seconds StallDetector::patience() {
#ifdef QUADRILLE_FAULT_POINTS
  static const char* const injected = std::getenv("QUADRILLE_FAULT_STALL_SECONDS");
  if (const auto seconds = injected == nullptr ? 0 : std::strtol(injected, nullptr, 10); seconds > 0)
    return std::chrono::seconds(seconds);
#endif
  return std::chrono::seconds(15);
}

bool StallDetector::stalled(const std::string& value) {
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(value_, value) != value) since_ = now;
  return !value.empty() && now - since_ >= patience();
}

HealthMonitor::HealthMonitor(Store& store, const Broker& broker, const LeaseKeeper& leases,
                             const telemetry::Heartbeats& heartbeats, const Engine* engine)
    : store_(store), broker_(broker), leases_(leases), heartbeats_(heartbeats), engine_(engine) {
  static constexpr std::chrono::seconds interval{1};
  task_.start(
      [this] {
        run();
        return interval;
      },
      interval);
}

void HealthMonitor::report(const std::string& check, const std::string& cause) {
  const std::scoped_lock lock(mutex_);
  causes_[check] = without_password(cause);
}

HealthMonitor::Verdict HealthMonitor::readiness(const std::string& database) const {
  auto causes = [this] {
    const std::scoped_lock lock(mutex_);
    return causes_;
  }();
  if (!database.empty()) causes["database"] = database;
  const bool is_connected = broker_.connected();
  if (!is_connected) causes["broker"] = "NATS is unreachable; events wait in the outbox";
  if (!leases_.current()) causes["leases"] = "leases could not be renewed in time";
  const auto engine = engine_ == nullptr ? Engine::Health{} : engine_->health();
  if (!engine.failing.empty()) causes["transactions"] = "no step can commit: " + engine.failing;
  causes["steps"] = engine.hanging;
  constexpr std::size_t crash_loop = 3;
  if (const auto crashes = leases_.recent_crashes(); crashes >= crash_loop)
    causes["restarts"] = "the participant keeps restarting: " + std::to_string(crashes) +
                         " processes have ended without an orderly stop within " + duration_text(Leases::crash_window) +
                         "; check their logs and their memory limit";
  // A publish timeout and a retry delay.
  const auto longest_relay_round = StallDetector::patience() + std::chrono::seconds(2);
  for (const auto& silent : heartbeats_.silent_for(longest_relay_round))
    if (silent.contains("relay")) causes["relay"] = "the relay is blocked; look for lock waits in pg_stat_activity";
  Verdict verdict{.good = true};
  for (const auto& [name, decides_readiness, needs_broker] : health_checks) {
    const auto& reason = verdict.reasons[name] = causes[name].empty() ? "ok" : causes[name];
    const bool is_outbox = std::string_view(name) == "outbox";
    // A server that hangs, or a cluster without a quorum, is away too, although the connection is still open.
    const bool broker_is_away = !is_connected || (is_outbox && !broker_rejects_);
    const bool affects_few_events = is_outbox && others_are_published_;
    // Commands still commit, and the outbox keeps their events until the broker is back.
    const bool outbox_bridges_it = needs_broker && broker_is_away && takes_requests_;
    if (affects_few_events || outbox_bridges_it) continue;
    if (decides_readiness && reason != "ok") verdict.good = false;
  }
  return verdict;
}

void HealthMonitor::run() {
  try {
    sample();
    report("database", "");
  } catch (const std::exception& error) {
    report("database", error.what());
    outbox_ = timers_ = {};
  }
  if (engine_ != nullptr) log_causes(engine_->context().log);
}

void HealthMonitor::log_causes(const telemetry::Log& log) {
  constexpr std::chrono::seconds between_lines{10};  // a cause with a count or a duration keeps changing
  const auto now = std::chrono::steady_clock::now();
  for (const auto& [check, cause] : readiness().reasons) {
    if (cause == "ok") {
      if (logged_.erase(check) > 0) log.info(std::format("health check {} passes again", check));
      continue;
    }
    const auto [last, is_new] = logged_.try_emplace(check);
    if (!is_new && (last->second.cause == cause || now < last->second.at + between_lines)) continue;
    last->second = {cause, now};
    log.warn(std::format("health check {} fails: {}", check, cause));
  }
}

void HealthMonitor::sample() {
  const auto now = store_.survey();  // renews the outlook, which tells the pollers whether there is work
  const auto outlook = store_.outlook();
  const auto transaction = store_.begin();
  // A backlog that drains is healthy, so these checks watch its head and not its age.
  const auto oldest = outlook.has_outbox ? transaction->outbox().backlog(1).oldest : std::nullopt;
  const auto recorded = oldest && broker_.connected() ? to_rfc3339(*oldest) : "";
  const bool stalled = outbox_.stalled(recorded);
  // nats-server 2.15 does not reply at all to a message that it cannot write.
  std::string cause =
      "NATS has not confirmed it, as happens when its disk is full: check the log of nats-server, and the relay";
  if (stalled && engine_ != nullptr) {
    const auto& participant = engine_->context().part.name();
    others_are_published_ = only_rejected_events_wait(*transaction, participant, now);
    const auto rejection = rejection_of_oldest(*transaction, participant);
    broker_rejects_ = rejection.has_value();
    cause = rejection.value_or(cause);
  }
  report("outbox", stalled ? "the event recorded at " + recorded + " cannot be published; " + cause : "");
  // A timer that is due is a pending message.
  const bool knows_next_timer = outlook.next_timer != TimePoint{} && outlook.next_pending > now;
  const auto next = !knows_next_timer ? transaction->deadlines().backlog(1).oldest : outlook.next_timer;
  const auto due = next && *next < now ? to_rfc3339(*next) : "";
  report("timers", timers_.stalled(due) ? "a timer is overdue since " + due +
                                              "; its step or key is blocked, or no running version has the step"
                                        : "");
}

}  // namespace quadrille::runtime
