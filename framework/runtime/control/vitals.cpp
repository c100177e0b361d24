#include "runtime/control/vitals.hpp"

#include "core/redact.hpp"
#include "core/subject.hpp"
#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/outbox/relay.hpp"

#include <cstdint>
#include <string>
#include <utility>

namespace quadrille::runtime {
namespace {

using http::Request;
using http::Response;

/// 503 where the state is not good.
Response answer(Vitals::State state, const std::string& status) {
  state.reasons["status"] = (state.good ? "" : "not ") + status;
  Response response{state.good ? 200 : 503, http::json_object(state.reasons), "application/json", {}};
  if (!state.good) response.headers["Retry-After"] = "1";
  return response;
}

std::string database_state(Store& store) {
  try {
    static_cast<void>(store.begin()->outbox().oldest(1));
    return "ok";
  } catch (const Error& error) {
    return without_password(error.what());
  }
}

}  // namespace

std::string Vitals::probe_database() {
  constexpr std::chrono::milliseconds patience{500};
  std::unique_lock lock(mutex_);
  if (!probe_.valid() || probe_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    const auto task = std::make_shared<std::packaged_task<std::string()>>([this] { return database_state(store_); });
    try {
      prober_.post([task] { (*task)(); });
    } catch (const std::system_error&) {
      return {};  // the system refuses another thread
    }
    probe_ = task->get_future().share();
  }
  const auto probe = probe_;
  lock.unlock();
  return probe.wait_for(patience) == std::future_status::ready ? probe.get() : "";
}

void Vitals::serve(http::HttpServer& server) {
  server.probe("/live", [this](const Request&) { return answer(live(), "live"); });
  server.probe("/ready", [this, &server](const Request&) {
    if (server.is_draining()) return answer({false, {{"shutdown", "the instance is stopping"}}}, "ready");
    auto state = ready(probe_database());
    // Clients can reach this port, and a cause may quote another's data.
    for (auto& [check, cause] : state.reasons)
      if (cause != "ok") cause = "failing";
    return answer(std::move(state), "ready");
  });
  server.probe("/metrics", [this](const Request&) {
    return Response{200, exposed_.page(), "text/plain; version=0.0.4; charset=utf-8", {}};
  });
}

Vitals::State Vitals::live() const {
  std::string silent;
  for (const auto& sentence : instruments_.heartbeats.silent_for()) silent += (silent.empty() ? "" : "; ") + sentence;
  return {silent.empty(), {{"loops", silent.empty() ? "ok" : silent}}};
}

void Vitals::sample_gauges() const {
  std::uint32_t lanes = 0;
  for (std::uint32_t lane = 0; lane < Layout::max_partitions; ++lane) lanes += leases_.held(lane_lease(lane)) ? 1 : 0;
  instruments_.metrics.set(telemetry::Gauge::lanes_held, lanes);
  instruments_.metrics.set(telemetry::Gauge::relay_leader, leases_.held(Relay::lease_name) ? 1 : 0);
  instruments_.metrics.set(telemetry::Gauge::broker_connected, broker_.connected() ? 1 : 0);
  instruments_.metrics.set(telemetry::Gauge::leases_current, leases_.current() ? 1 : 0);
  instruments_.metrics.set(telemetry::Gauge::recent_crashes, static_cast<double>(leases_.recent_crashes()));
  for (const auto& [check, reason] : health_.readiness().reasons)
    if (check == "webhooks")  // a warning, whereas every other check is critical
      instruments_.metrics.set(telemetry::Gauge::webhooks_at_risk, reason == "ok" ? 0 : 1);
    else
      instruments_.metrics.set(telemetry::Gauge::health_check_failing, reason == "ok" ? 0 : 1, {check});
}

}  // namespace quadrille::runtime
