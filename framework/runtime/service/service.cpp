#include "runtime/service/service.hpp"

#include "runtime/inbox/beginning.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// Webhooks are signed, and have no caller.
void require_caller_setting(const Edge& edge, const Settings& settings) {
  const bool has_callers = !edge.commands().empty() || !edge.views().empty() || !edge.lists().empty();
  const bool is_exposed = !settings.http.empty() && !http::is_loopback(settings.http);
  if (!has_callers || !is_exposed || !settings.http_caller.empty()) return;
  throw Error(Disposition::stop,
              "other machines can reach " + settings.http +
                  "; set --http-caller to the header in which your proxy names the caller, or to none if anybody who "
                  "can connect may use every route");
}

}  // namespace

Service::Service(const Part& part, const Edge& edge, Store& store, OutboxSource& source, Broker& broker,
                 const Clock& clock, const telemetry::Log& log, telemetry::Instruments& instruments, Stopper& stopper,
                 const Settings& settings)
    : settings_(settings), topology_(deployed_topology(part, store, broker)), metered_(broker, instruments.metrics) {
  require_caller_setting(edge, settings);
  topology_.replicas = settings.replicas;
  subscribe_durably(store, broker, topology_);
  std::set<std::string> notice_steps;
  for (const auto& route : edge.notices()) notice_steps.insert(route.step);
  loops_.emplace(
      part, Loops::Ports{store, source, broker, metered_, clock}, log, instruments, stopper,
      Loops::Settings{.instance = settings.instance,
                      .lease_time = settings.lease_time,
                      .stop_timeout = settings.stop_timeout,
                      .retry = {.max_attempts = settings.max_attempts, .backoff = {.first = settings.first_retry}},
                      .batch = settings.batch,
                      .max_hops = settings.max_hops,
                      .database_connections = settings.database_connections,
                      .step_limits = settings.step_limits,
                      .layout = topology_.own_layout(),
                      .notice_steps = std::move(notice_steps)});
  registrar_.emplace(part, broker, log, settings.instance);
  edge_.emplace(
      part, edge, store, loops_->commands(), loops_->notices(), clock, log,
      EdgeService::Settings{.caller_header = settings.http_caller,
                            .dev_caller = settings.http_dev_caller,
                            .limits = {.max_message_bytes = broker.max_message_bytes(), .max_hops = settings.max_hops},
                            .most_at_once = static_cast<std::size_t>(std::max(1, settings.database_connections / 2))});
  vitals_.emplace(store, broker, loops_->leases(), instruments, &loops_->engine());
  const bool has_commands = std::ranges::count(part.declared().steps, contract::Start::command, &contract::Step::start) > 0;
  if (has_commands || !edge.views().empty() || !edge.lists().empty()) health().note_that_it_takes_requests();
  control_.emplace(part, store, source, broker, loops_->leases(), *vitals_, clock, log,
                   Control::Instance{settings.instance, settings.relay, topology_.own_layout(),
                                     &loops_->engine().environment().backlog},
                   backfill_.emplace(loops_->engine(), loops_->retry()),
                   results_.emplace(loops_->engine(), loops_->retry()));
  open_servers();
}

void Service::follow_layout(Broker& broker) {
  const auto& context = loops_->engine().context();
  auto topology = deployed_topology(context.part, context.store, broker);
  if (topology.own_layout().partitions < topology_.own_layout().partitions ||
      topology.layout.streams < topology_.layout.streams)
    throw Error(Disposition::retry, "the number of partitions or streams has fallen");
  topology.replicas = settings_.replicas;
  subscribe_durably(context.store, broker, topology);
  topology_ = std::move(topology);
  loops_->follow(topology_.own_layout());
  control_->follow(topology_.own_layout());
  context.log.info("continues with " + topology_.own_layout().text());
}

void Service::open_servers() {
  const auto warn = [&log = loops_->engine().context().log](const std::string& error) { log.warn(error); };
  if (!settings_.http.empty()) {
    http_.emplace(http::Tls{}, http::Limits{.requests_per_second = settings_.http_rate});
    http_->on_overload([&context = loops_->engine().context()](const http::Route& route) {
      const auto name = route.method + " " + route.path;
      context.instruments.metrics.add(telemetry::Counter::requests_refused, {name});
      context.log.warn("overloaded: a request for " + name + " was refused with 503");
    });
    http_->on_error(warn);
    edge_->serve(*http_);
    vitals_->serve(*http_);
    metrics_port_ = http_port_ = http_->start(settings_.http, "http");
    if (settings_.metrics_listen.empty()) return;
  }
  metrics_.emplace();
  metrics_->on_error(warn);
  vitals_->serve(*metrics_);
  const auto address = settings_.metrics_listen.empty() ? "127.0.0.1:0" : settings_.metrics_listen;
  metrics_port_ = metrics_->start(address, "metrics-listen");
}

void Service::drain() {
  if (http_) http_->drain();
  if (metrics_) metrics_->drain();
}

Service::~Service() {
  edge_->stop();
  http_.reset();
  metrics_.reset();
  control_.reset();
  registrar_.reset();
  loops_.reset();
}

}  // namespace quadrille::runtime
