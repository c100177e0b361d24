#include "app/recovery/guard.hpp"

#include "app/recovery/event_shapes.hpp"
#include "app/recovery/query.hpp"
#include "app/recovery/retry_check.hpp"
#include "contract/topology.hpp"
#include "quadrille/exit_code.hpp"
#include "runtime/inbox/beginning.hpp"

#include <utility>

namespace quadrille::recovery {
namespace {

constexpr std::chrono::seconds between_rounds{3};

std::set<std::string> contexts_of(const runtime::Part& part) {
  std::set<std::string> contexts;
  for (const auto& step : part.declared().steps)
    for (const auto& event : step.emits()) contexts.insert(part.event_type(event).context);
  return contexts;
}

Topology guarded_topology(const runtime::Part& part, Store& store, Broker& broker, const runtime::Settings& settings) {
  auto topology = runtime::deployed_topology(part, store, broker);
  topology.replicas = settings.replicas;
  return topology;
}

}  // namespace

Guard::Guard(const runtime::Part& part, Store& store, Broker& broker, const runtime::Settings& settings,
             const telemetry::Log& log)
    : part_(part),
      store_(store),
      log_(log),
      tails_log_(settings.relay == runtime::RelayKind::log_tailing),
      topology_(guarded_topology(part, store, broker, settings)),
      admin_(broker),
      missed_(part.name(), contexts_of(part), part.declared().hears, admin_, topology_),
      context_{part.name(), store, broker, admin_, topology_, log, missed_} {
  claim_database(store, part.name());
  require_same_shapes(store, part);
  const auto check = [&] {
    try {
      refuse_restored_database(store, part, admin_, topology_);
      claim_.refuse_other_instances();
    } catch (const jetstream::Forbidden& error) {
      log.warn(std::string("cannot check for a restored database, because ") + error.what() +
               "; update the permissions with `quadrille export --format nats-permissions`");
    }
  };
  if (const auto reason = renew_claim(check); !reason.empty()) throw Error(Disposition::stop, reason);
  sequences_.follow_checkpoints();
  try {
    std::vector<StreamRepair::Observation> all;
    static_cast<void>(observe(all));  // the first rounds report a fault of the topology
    sequences_.start(all);
  } catch (const Error& error) {
    log.warn(std::string("cannot check for a shortened stream yet: ") + error.what());
  }
}

std::string Guard::renew_claim(const std::function<void()>& check) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_claim_) return "";
  try {
    if (!claim_.renew([this] { return has_published(store_, part_, admin_, topology_); }, check)) return "";
  } catch (const jetstream::Forbidden& error) {
    log_.warn(std::string("cannot record this participant's database, because ") + error.what());
    check();
    next_claim_ = now + topology_.registry_age / 6;
  } catch (const Error& error) {
    if (error.disposition() != Disposition::stop || exit_code_of(error) == server_is_away) throw;
    return error.what();
  }
  // Another database may have started before this instance read from its consumers.
  if (now >= doubted_at_ + std::chrono::seconds(30)) next_claim_ = now + topology_.registry_age / 6;
  return "";
}

std::unique_ptr<Recurring> Guard::watch(runtime::Service& service, runtime::Stopper& stopper) {
  if (service.topology().layout != topology_.layout || service.topology().own_layout() != topology_.own_layout())
    throw Error(Disposition::retry, "the number of partitions has changed during the start");
  auto task = std::make_unique<Recurring>();
  task->start([this, &service, &stopper, stopping = task->stopping()]() -> std::optional<Recurring::Pause> {
    const auto reason = run(service, stopping);
    if (reason.empty()) return Recurring::Pause(100);
    stopper.stop_because(reason);
    return std::nullopt;
  });
  return task;
}

void Guard::serve_missed(const std::stop_token& stopping) try {
  missed_.serve([&](const auto& request) { return StreamRepair(context_).resend(request, stopping); });
} catch (const std::exception& error) {
  log_.debug(std::string("cannot publish expired events again yet: ") + error.what());  // their subscriber reports it
}

void Guard::doubt_all() {
  next_claim_ = {};
  changed_at_ = doubted_at_ = std::chrono::steady_clock::now();
  for (auto& [stream, repair] : repairs_) repair.doubt();
}

bool Guard::is_unchanged() try {
  constexpr std::chrono::seconds settling{20};  // a checkpoint and the audit after a rewind take several rounds
  constexpr std::chrono::minutes longest_pause{1};
  if (!admin_.connected()) return false;
  std::string streams;
  for (std::uint32_t shard = 0; shard < topology_.layout.streams; ++shard) {
    const auto stream = admin_.stream(topology_, topology_.layout.stream_of(shard));
    if (!stream) return false;
    streams += stream->incarnation + stream->drift.text;
    for (const auto number : {stream->first, stream->last, stream->consumers}) streams += " " + std::to_string(number);
  }
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(streams_, streams) != streams || faulty_rounds_ > 0) changed_at_ = now;
  const bool has_settled = now > changed_at_ + settling;
  const bool check_is_due = now >= checked_at_ + longest_pause;
  const bool claim_is_due = now >= next_claim_ && now <= doubted_at_ + longest_pause;
  return store_.outlook().is_idle && has_settled && !check_is_due && !claim_is_due;
} catch (const std::exception&) {
  return false;  // the round reports it
}

std::string Guard::run(runtime::Service& service, const std::stop_token& stopping) {
  using std::chrono::steady_clock;
  const auto reconnects = admin_.reconnects();
  const bool leads = service.runs_relay();
  if (sequences_.has_news()) next_round_ = changed_at_ = steady_clock::now();
  if (steady_clock::now() < next_round_ && reconnects == reconnects_ && leads == leads_) return "";
  if (std::exchange(reconnects_, reconnects) != reconnects) doubt_all();
  if (std::exchange(leads_, leads) != leads) changed_at_ = steady_clock::now();
  service.health().report("imports", service.import_failure());
  service.health().report("webhooks", service.webhook_failure());
  next_round_ = steady_clock::now() + between_rounds;
  if (leads && admin_.connected()) serve_missed(stopping);
  if (is_unchanged()) return "";
  checked_at_ = steady_clock::now();
  std::string failure;
  bool database_responds = false;  // otherwise another check reports the cause
  try {
    if (auto reason = commits_.run(store_); !reason.empty()) return reason;
    database_responds = true;
    service.health().report("retries", failing_steps(store_));
    service.health().report("snapshot", snapshot_.run(store_));
    if (tails_log_) service.health().report("slot", slot_.run(store_));
    if (admin_.connected()) {
      sequences_.report();
      check_streams(service, stopping);
    }
    sequences_.follow_checkpoints();
    const auto alarm = query_text(store_, "SELECT stream_alarm FROM quadrille.identity");
    service.health().report("stream", alarm);
    service.expect_lost_events(!alarm.empty());
    if (!alarm.empty()) changed_at_ = steady_clock::now();
    if (auto reason = admin_.connected() ? renew_claim() : ""; !reason.empty()) return reason;
  } catch (const std::exception& error) {
    failure = std::string("cannot verify the stream: ") + error.what();
    log_.debug(failure);
    doubt_all();
  }
  if (failures_.stalled(failure.empty() || !database_responds ? "" : "failing"))
    service.health().report("stream", failure);
  next_round_ =
      steady_clock::now() + (failure.empty() && faulty_rounds_ == 0 ? between_rounds : std::chrono::seconds(1));
  return "";
}

std::string Guard::observe(std::vector<StreamRepair::Observation>& all) const {
  const auto published = published_position(store_);
  const auto root = admin_.stream(topology_, topology_.stream);
  if (!root) return "stream " + topology_.stream + " is missing";
  if (root->repartitioning || root->layout != topology_.layout) return "";  // a new guard follows
  for (std::uint32_t shard = 0; shard < topology_.layout.streams; ++shard) {
    const auto name = topology_.layout.stream_of(shard);
    const auto stream = name == root->name ? root : admin_.stream(topology_, name);
    if (!stream) return "stream " + name + " is missing";
    if (stream->drift.stops_events) return "stream " + name + " has " + stream->drift.text;
    const auto consumers = admin_.consumers(topology_, name);
    for (const auto& consumer : consumers) {
      if (!consumer.exists) return "consumer " + consumer.spec.name + " is missing";
      if (consumer.drift.stops_events) return "consumer " + consumer.spec.name + " has " + consumer.drift.text;
    }
    all.push_back({published, *stream, consumers});
  }
  return "";
}

void Guard::check_streams(runtime::Service& service, const std::stop_token& stopping) {
  std::vector<StreamRepair::Observation> all;
  const auto fault = observe(all);
  if (!all.empty() && all.front().stream.may_diverge && !std::exchange(warned_of_divergence_, true))
    log_.warn(
        "a cluster of nats-server 2.9 can drop messages from a replica after a crash, and sagas then stall; "
        "upgrade the servers before you use it in production");
  // A repair elsewhere removes consumers for a moment, and nats-server 2.9 needs time to remove a stream's files.
  faulty_rounds_ = fault.empty() ? 0 : faulty_rounds_ + 1;
  const bool lasting = faulty_rounds_ >= 3;
  service.health().report("topology", lasting ? fault + "; run `quadrille recover --apply`" : "");
  if (!service.runs_relay()) return repairs_.clear();
  if (fault.empty()) {
    for (const auto& seen : all) repairs_.try_emplace(seen.stream.name, context_).first->second.run(seen, stopping);
    return;
  }
  doubt_all();
  if (!lasting) return;
  if (faulty_rounds_ == 3) log_.warn(fault);
  auto topology = topology_;
  topology.begin_with_young_stream = true;
  runtime::begin_where_it_did(store_, topology);
  admin_.create_missing(std::move(topology));
}

}  // namespace quadrille::recovery
