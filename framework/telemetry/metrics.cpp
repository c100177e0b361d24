#include "telemetry/metrics.hpp"

#include <map>
#include <set>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>
#include <vector>

namespace quadrille::telemetry {
namespace {

using Names = std::vector<std::string>;

struct Description {
  std::string name;
  std::string help;
  Names labels = {};
  std::vector<Names> known = {};  ///< label values that are shown as 0 from the start, so that the first one is a rise
};

const std::vector<Names> reasons{{"technical"}, {"business"}, {"contract"}, {"configuration"}, {"overload"}};

const std::map<Counter, Description>& counters() {
  static const std::map<Counter, Description> all{
      {Counter::sagas_started, {"saga_started_total", "Sagas started by this participant.", {"saga"}}},
      {Counter::sagas_finished,
       {"saga_finished_total",
        "Sagas ended by an event of this participant: completed, cancelled or stuck.",
        {"saga", "state"}}},
      {Counter::steps_done,
       {"step_done_total",
        "Committed step runs by returned event; 'nothing' if the step returned no event.",
        {"step", "event"}}},
      {Counter::step_retries, {"step_retries_total", "Failed step runs that will be retried.", {"reason"}, reasons}},
      {Counter::step_timeouts, {"step_timeouts_total", "Runs of a step that exceeded its timeout.", {"step"}}},
      {Counter::step_reruns,
       {"step_reruns_total", "Runs of a step that were discarded and repeated. They are no attempts.", {"step", "reason"}}},
      {Counter::messages_parked,
       {"messages_parked_total", "Messages parked (dead-lettered) for an operator.", {"reason"}, reasons}},
      {Counter::messages_resumed, {"messages_resumed_total", "Stuck messages that were eventually handled.", {}}},
      {Counter::inbox_duplicates, {"inbox_duplicates_total", "Duplicate deliveries dropped by the inbox."}},
      {Counter::inbox_stale,
       {"inbox_stale_total", "Deliveries dropped by the version check as older than their stream's applied version."}},
      {Counter::inbox_gaps,
       {"inbox_gaps_total", "Deliveries that arrived out of order, before an earlier version of their stream."}},
      {Counter::version_conflicts,
       {"version_conflicts_total", "Transactions retried because an aggregate's version had changed."}},
      {Counter::events_published, {"outbox_published_total", "Events published and stored by the broker."}},
      {Counter::publish_duplicates,
       {"outbox_duplicates_total", "Published events that the broker dropped as duplicates."}},
      {Counter::publish_failures,
       {"outbox_publish_failures_total", "Failed or unacknowledged publish attempts; they are retried."}},
      {Counter::lease_changes,
       {"lease_changes_total", "Leases acquired or lost by this instance.", {"change"}, {{"taken"}, {"lost"}}}},
      {Counter::deadlines_fired, {"deadlines_fired_total", "Timer steps run.", {"step"}}},
      {Counter::deadlines_late, {"deadlines_late_total", "Timer steps that ran too late to have an effect.", {"step"}}},
      {Counter::idempotency_requests,
       {"idempotency_requests_total",
        "Commands by the result of their Idempotency-Key lookup.",
        {"result"},
        {{"new"}, {"replayed"}, {"in_progress"}, {"mismatch"}}}},
      {Counter::requests_refused,
       {"http_requests_refused_total", "Requests that got 503 before they were begun, because of overload.", {"route"}}},
      {Counter::notices,
       {"webhook_notices_total",
        "Webhooks of notice routes by result: handled, duplicate, ignored, dropped, invalid or unverified.",
        {"result"}}},
      {Counter::database_reconnects,
       {"database_reconnects_total", "Reconnections to the database after a lost connection."}},
      {Counter::broker_reconnects, {"broker_reconnects_total", "Reconnections to the broker after a lost connection."}},
  };
  return all;
}

const std::map<Gauge, Description>& gauges() {
  static const std::map<Gauge, Description> all{
      {Gauge::outbox_pending,
       {"outbox_pending", "Committed events not yet confirmed by the broker, counted up to 100000."}},
      {Gauge::outbox_oldest_age,
       {"outbox_oldest_age_seconds", "Age of the oldest event in the outbox; 0 if it is empty."}},
      {Gauge::waiting_messages,
       {"waiting_messages",
        "Pending messages by state: retry (retrying), gap (out of order), behind (blocked) or parked.",
        {"state"},
        {{"retry"}, {"gap"}, {"behind"}, {"parked"}}}},
      {Gauge::stuck_messages,
       {"stuck_messages",
        "Parked messages, and messages of compensations that exhausted their attempts.",
        {"reason"},
        reasons}},
      {Gauge::holds_expired, {"holds_expired", "Expired holds that have not been released, counted up to 1000."}},
      {Gauge::calls_unknown,
       {"calls_unknown", "Outside calls whose result is unknown or that no step will record, counted up to 1000."}},
      {Gauge::provider_away,
       {"provider_away_seconds", "How long a provider has failed every request; 0 after its return.", {"provider"}}},
      {Gauge::provider_waiting,
       {"provider_waiting_messages", "Messages that wait for a provider, counted up to 10000.", {"provider"}}},
      {Gauge::steps_running, {"steps_running", "Runs of a step that are in progress.", {"step"}}},
      {Gauge::steps_hanging,
       {"steps_hanging",
        "Runs of a step that have not returned after its own timeout, or after 10 s if it has none.",
        {"step"}}},
      {Gauge::jobs_queued, {"jobs_queued", "Messages, timers and commands that wait or run in this process."}},
      {Gauge::recent_crashes,
       {"recent_crashes", "Processes of this participant that ended without an orderly stop in the last 10 minutes."}},
      {Gauge::health_check_failing,
       {"health_check_failing", "1 while a health check fails; the log gives the cause.", {"check"}}},
      {Gauge::webhooks_at_risk, {"webhooks_at_risk", "1 while the health check webhooks fails."}},
      {Gauge::lanes_held, {"lanes_held", "Partitions leased by this instance."}},
      {Gauge::relay_leader, {"relay_leader", "1 if this instance runs the participant's active relay."}},
      {Gauge::slot_lag,
       {"relay_slot_lag_bytes",
        "WAL retained for this participant's replication slot, even if it is unused; 0 without a slot."}},
      {Gauge::slot_lost,
       {"relay_slot_lost", "1 while PostgreSQL has invalidated this participant's replication slot."}},
      {Gauge::consumer_pending,
       {"consumer_pending_messages",
        "Broker backlog of this instance for a context, as of its last delivery from that context.",
        {"context"}}},
      {Gauge::broker_connected, {"broker_connected", "1 while this instance is connected to NATS."}},
      {Gauge::leases_current, {"leases_current", "1 while the database responds in time to acquire and renew leases."}},
  };
  return all;
}

struct HistogramDescription {
  Description description;
  std::vector<double> bounds;
};

const std::vector<double> fast{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};
const std::vector<double> slow{0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600, 4 * 3600, 24 * 3600};
const std::vector<double> slow_and_fast{0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
                                        1,     2.5,    5,     10,   30,    60,   300, 900,  3600};
const std::vector<double> sizes{1, 2, 5, 10, 20, 50, 100, 200, 500, 1000};

const std::map<Histogram, HistogramDescription>& histograms() {
  static const std::map<Histogram, HistogramDescription> all{
      {Histogram::saga_duration,
       {{"saga_duration_seconds",
         "Time from the start of a saga to the end event recorded by this participant.",
         {"saga"}},
        slow}},
      {Histogram::step_duration,
       {{"step_duration_seconds", "Time spent in a step's own code, for committed runs.", {"step"}}, fast}},
      {Histogram::step_latency,
       {{"step_latency_seconds",
         "Time from recording a step's triggering event to committing the step's result.",
         {"step"}},
        slow_and_fast}},
      {Histogram::publish_duration,
       {{"relay_publish_duration_seconds", "Time from publishing a batch of events to the broker's last response."},
        fast}},
      {Histogram::batch_size, {{"batch_messages", "Deliveries handled in one transaction."}, sizes}},
      {Histogram::transaction_duration,
       {{"transaction_duration_seconds", "Time from the start of a transaction to its commit.", {"work"}}, fast}},
  };
  return all;
}

prometheus::Labels named(const Description& description, std::span<const std::string_view> values) {
  prometheus::Labels labels;
  for (std::size_t i = 0; i < description.labels.size(); ++i) labels[description.labels[i]] = values[i];
  return labels;
}

std::vector<std::string_view> views(const Names& names) { return {names.begin(), names.end()}; }

std::vector<double> with_objectives(const std::vector<double>& usual, std::span<const double> objectives) {
  std::set<double> bounds(usual.begin(), usual.end());
  for (const auto objective : objectives) {
    bounds.insert(objective);
    // Prometheus never reports a quantile above the highest bound, so an objective there could not be missed.
    if (objective >= usual.back()) bounds.insert(2 * objective);
  }
  return {bounds.begin(), bounds.end()};
}

}  // namespace

struct Metrics::Series {
  prometheus::Registry registry;
  std::map<Counter, prometheus::Family<prometheus::Counter>*> counter;
  std::map<Gauge, prometheus::Family<prometheus::Gauge>*> gauge;
  std::map<Histogram, prometheus::Family<prometheus::Histogram>*> histogram;
  std::map<Histogram, std::vector<double>> bounds;

  /// Makes a family and those of its series that are known before anything happens.
  template <class Family, class... Arguments>
  static void show_known(Family& family, const Description& description, const Arguments&... arguments) {
    if (description.labels.empty()) family.Add({}, arguments...);
    for (const auto& values : description.known) family.Add(named(description, views(values)), arguments...);
  }
};

Metrics::Metrics(const std::string& participant, std::span<const double> objectives)
    : series_(std::make_unique<Series>()) {
  const prometheus::Labels always{{"participant", participant}};
  for (const auto& [id, description] : counters()) {
    series_->counter[id] = &prometheus::BuildCounter()
                                .Name(description.name)
                                .Help(description.help)
                                .Labels(always)
                                .Register(series_->registry);
    Series::show_known(*series_->counter[id], description);
  }
  for (const auto& [id, description] : gauges()) {
    series_->gauge[id] = &prometheus::BuildGauge()
                              .Name(description.name)
                              .Help(description.help)
                              .Labels(always)
                              .Register(series_->registry);
    Series::show_known(*series_->gauge[id], description);
  }
  for (const auto& [id, histogram] : histograms()) {
    series_->histogram[id] = &prometheus::BuildHistogram()
                                  .Name(histogram.description.name)
                                  .Help(histogram.description.help)
                                  .Labels(always)
                                  .Register(series_->registry);
    series_->bounds[id] =
        id == Histogram::step_latency ? with_objectives(histogram.bounds, objectives) : histogram.bounds;
    Series::show_known(*series_->histogram[id], histogram.description, series_->bounds[id]);
  }
}

Metrics::~Metrics() = default;

void Metrics::add(Counter counter, Labels labels, double amount) const {
  series_->counter.at(counter)->Add(named(counters().at(counter), labels)).Increment(amount);
}

void Metrics::set(Gauge gauge, double value, Labels labels) const {
  series_->gauge.at(gauge)->Add(named(gauges().at(gauge), labels)).Set(value);
}

void Metrics::observe(Histogram histogram, double value, Labels labels) const {
  observe(histogram, std::span(&value, 1), labels);
}

void Metrics::observe(Histogram histogram, std::span<const double> values, Labels labels) const {
  const auto& description = histograms().at(histogram).description;
  const auto& bounds = series_->bounds.at(histogram);
  auto& series = series_->histogram.at(histogram)->Add(named(description, labels), bounds);
  for (const auto value : values) series.Observe(value);
}

std::string Metrics::reference() {
  std::string table =
      "Every series also has the label `participant`.\n\n| metric | kind | labels | meaning |\n|---|---|---|---|\n";
  const auto row = [&](const Description& description, const char* kind) {
    std::string labels;
    for (const auto& label : description.labels) labels += (labels.empty() ? "`" : ", `") + label + "`";
    table += "| `" + description.name + "` | " + kind + " | " + labels + " | " + description.help + " |\n";
  };
  for (const auto& [id, description] : counters()) row(description, "counter");
  for (const auto& [id, description] : gauges()) row(description, "gauge");
  for (const auto& [id, histogram] : histograms()) row(histogram.description, "histogram");
  return table;
}

std::vector<prometheus::MetricFamily> Metrics::collect() const { return series_->registry.Collect(); }

std::string Metrics::text() const { return prometheus::TextSerializer().Serialize(collect()); }

}  // namespace quadrille::telemetry
