#include "runtime/commands/edge_service.hpp"

#include "core/key.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/common/fault_point.hpp"
#include "runtime/steps/personal_text.hpp"
#include "telemetry/instruments.hpp"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace quadrille::runtime {
namespace {

using http::problem;
using http::Request;
using http::Response;

std::string to_json(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  options.always_print_primitive_fields = true;
  std::string json;
  static_cast<void>(google::protobuf::util::MessageToJsonString(message, &json, options));
  return json + "\n";
}

Response unavailable(const std::string& detail) {
  auto response = problem(503, "The service cannot answer now", detail);
  response.headers["Retry-After"] = "1";
  return response;
}

/// What metrics call it.
std::string_view verdict(const IdempotencyKeys::Entry& known, const std::string& hash) {
  if (known.request_hash != hash) return "mismatch";
  return known.done ? "replayed" : "in_progress";
}

Response replay(const IdempotencyKeys::Entry& known, const std::string& hash) {
  if (known.request_hash != hash)
    return problem(422, "The Idempotency-Key was used for another request", "Send a new key with a new request.");
  if (!known.done) {
    auto response = problem(409, "The first request with this Idempotency-Key is still being served",
                            "Send it again a little later.");
    response.headers["Retry-After"] = "1";
    return response;
  }
  return {known.status, known.response, "application/json", {{"Idempotency-Replayed", "true"}}};
}

}  // namespace

EdgeService::EdgeService(const Part& part, const Edge& edge, Store& store, Relay& relay, const Clock& clock,
                         const telemetry::Log& log, const telemetry::Metrics& metrics, Settings settings)
    : part_(part),
      edge_(edge),
      store_(store),
      relay_(relay),
      clock_(clock),
      log_(log),
      metrics_(metrics),
      settings_(settings),
      places_(settings_.most_at_once) {}

template <class Work>
Response EdgeService::in_turn(const Work& work) {
  constexpr std::chrono::seconds patience{10};
  const auto place = places_.take(patience);
  if (!place) return unavailable("There is too much to do; nothing was done, send the same request again.");
  MessagePtr asked;  // as soon as it is read; errors may repeat what it holds
  const auto shown = [&](const std::exception& error) {
    return asked ? without_personal(error.what(), *asked) : std::string(error.what());
  };
  try {
    return work(asked);
  } catch (const Error& error) {
    if (error.disposition() == Disposition::park)
      return problem(422, "The request cannot be carried out", error.what());
    log_.warn("request not served: " + shown(error));
    // Where the answer to a commit is lost, nobody knows yet. The key tells at the next try.
    return unavailable(
        "The database did not answer. Send the same request again, with the same Idempotency-Key if it has one: it is "
        "done once.");
  } catch (const std::exception& error) {
    log_.error("request failed: " + shown(error));
    return problem(500, "The service has failed", "Nothing was done. The service's log says more.");
  }
}

void EdgeService::serve(http::HttpServer& server) {
  for (const auto& route : edge_.commands()) {
    static_cast<void>(part_.step(route.step));  // a wrong name stops the start, not the first request
    server.post(route.path, [this, &route](const Request& request) {
      return in_turn([&](MessagePtr& asked) { return command(route, request, asked); });
    });
  }
  for (const auto& route : edge_.views())
    server.get_below(route.path, [this, &route](const Request& request) {
      return in_turn([&](MessagePtr&) { return view(route, request); });
    });
}

Response EdgeService::command(const Edge::CommandRoute& route, const Request& request, MessagePtr& command) {
  command = route.make();
  const auto result = parse_command_request(route, request, settings_.caller_header, *command);
  if (const auto* refusal = std::get_if<Response>(&result)) return *refusal;
  const auto& parsed = std::get<CommandRequest>(result);
  const auto& step = part_.step(route.step);
  if (!parsed.legacy_key.empty()) {
    const auto lookup = store_.begin();  // never committed, so the claim leaves no row
    if (const auto known = lookup->idempotency().claim(step.declared->name, parsed.legacy_key, parsed.hash,
                                                       settings_.key_time_to_live)) {
      metrics_.add(telemetry::Counter::idempotency_requests, {verdict(*known, parsed.hash)});
      return replay(*known, parsed.hash);
    }
  }
  return run_once(step, *command, parsed.idempotency_key, parsed.hash, parsed.trace_context);
}

Response EdgeService::run_once(const PlannedStep& step, google::protobuf::Message& command,
                               const std::string& idempotency_key, const std::string& hash,
                               const std::string& traceparent) {
  if (part_.key_of(command).empty()) part_.set_key(command, new_uuid());
  const auto key = part_.key_of(command);
  const auto concerned = [&](const auto& other) { return other == key; };
  for (std::uint32_t attempt = 0;; ++attempt) {
    try {
      const telemetry::Stopwatch watch;
      const auto transaction = store_.begin();
      if (const auto known = transaction->idempotency().claim(step.declared->name, idempotency_key, hash,
                                                              settings_.key_time_to_live)) {
        metrics_.add(telemetry::Counter::idempotency_requests, {verdict(*known, hash)});
        return replay(*known, hash);
      }
      UnitOfWork unit(part_, *transaction, settings_.limits, clock_.now());
      const auto result = unit.run(step, command, {key, "", "", 0, traceparent});
      if (result.recorded.empty())
        return problem(409, "There is one already", "'" + key + "' exists; nothing was changed.");
      unit.flush_last();
      const auto body = http::json_object({{"key", key}, {"saga_id", result.saga_id}});
      transaction->idempotency().complete(step.declared->name, idempotency_key, 201, body);
      fault_point(FaultPoint::command_recorded, concerned);
      auto recorded = transaction->commit();
      fault_point(FaultPoint::command_over, concerned);
      relay_.offer(std::move(recorded));
      unit.tally().report(metrics_);
      metrics_.observe(telemetry::Histogram::transaction_duration, watch.seconds(), {"command"});
      metrics_.add(telemetry::Counter::idempotency_requests, {"new"});
      log_.info("command accepted", {.saga = result.saga_id,
                                     .step = step.declared->name,
                                     .event = result.recorded.front(),
                                     .trace = trace_id(traceparent)});
      return {201, body, "application/json", {}};
    } catch (const VersionConflict& conflict) {
      metrics_.add(telemetry::Counter::version_conflicts);
      if (attempt >= settings_.conflict_retries) throw;
      log_.debug(without_personal(conflict.what(), command));
    } catch (const Contention& contention) {
      if (attempt >= settings_.conflict_retries) throw;
      log_.debug(without_personal(contention.what(), command));
    }
  }
}

Response EdgeService::view(const Edge::ViewRoute& route, const Request& request) {
  const auto transaction = store_.begin();
  UnitOfWork unit(part_, *transaction, settings_.limits, clock_.now());
  const auto* aggregate = is_key(request.rest) ? unit.state(request.rest) : nullptr;
  if (aggregate == nullptr)
    return problem(404, "There is no such " + part_.declared().aggregate, "'" + request.rest + "' has no events here.");
  return {200, to_json(*route.show(request.rest, *aggregate)), "application/json", {}};
}

}  // namespace quadrille::runtime
