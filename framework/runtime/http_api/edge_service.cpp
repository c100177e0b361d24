#include "runtime/http_api/edge_service.hpp"

#include "core/key.hpp"
#include "core/percent_encoding.hpp"
#include "core/strict_json.hpp"
#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "runtime/commands/cancellation.hpp"
#include "quadrille/history.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/http_api/event_fields.hpp"
#include "runtime/http_api/idempotency_policy.hpp"
#include "runtime/webhooks/notice_routes.hpp"
#include "runtime/commands/saga_result.hpp"
#include "runtime/http_api/sql_list.hpp"
#include "runtime/steps/personal_text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>

namespace quadrille::runtime {
namespace {

using http::problem;
using http::Request;
using http::Response;

constexpr const char* sagas_path = "/quadrille/sagas";
constexpr std::chrono::seconds patience_under_overload{4};

Response saga_not_found() {
  return problem(404, "Saga not found", "The aggregate in the parameter `key` has no event of this saga.");
}

}  // namespace

EdgeService::EdgeService(const Part& part, const Edge& edge, Store& store, CommandRunner& commands,
                         NoticeIntake& notices, const Clock& clock, const telemetry::Log& log, Settings settings)
    : part_(part),
      edge_(edge),
      store_(store),
      commands_(commands),
      notices_(notices),
      clock_(clock),
      log_(log),
      settings_(settings) {}

http::Handler EdgeService::guarded(std::function<Response(const Request&, MessagePtr&)> work) const {
  return [this, work = std::move(work)](const Request& request) {
    MessagePtr asked;  // as soon as it is read; errors may repeat what it holds
    try {
      return work(request, asked);
    } catch (...) {
      const auto failure = current_failure("");
      return response_to(failure, asked ? without_personal(failure.reason, *asked) : failure.reason, log_);
    }
  };
}

void EdgeService::serve(http::HttpServer& server) {
  check_end_events(part_, edge_);
  check_notice_routes(part_, edge_);
  callers_.check_declarations();
  callers_.require_closed_routes(part_);
  for (const auto& route : edge_.commands()) {
    static_cast<void>(part_.step(route.step));  // a wrong name stops the start, not the first request
    server.post(route.path, guarded([this, &route](const Request& request, MessagePtr& asked) {
      return with_policy_link(command(route, request, asked));
    }), max_commands);
  }
  for (std::set<std::string> paths; const auto& route : edge_.notices())
    if (paths.insert(route.path).second)
      server.post(route.path, guarded([this](const Request& request, MessagePtr& asked) {
                    return receive_notices(edge_, notices_, request, asked);
                  }),
                  max_commands);
  if (!edge_.commands().empty())
    server.get_below(sagas_path, guarded([this](const Request& request, MessagePtr&) { return saga_of_caller(request); }),
                     {sagas_path, max_commands});
  server.get(idempotency_policy_path, [](const Request&) { return idempotency_policy(); });
  // Before the views, so that a list at /orders/open is not taken for the order "open".
  for (const auto& route : edge_.lists()) serve_list(server, route);
  for (const auto& route : edge_.views())
    server.get_below(route.path,
                     guarded([this, &route](const Request& request, MessagePtr&) { return view(route, request); }), reads_);
}

void EdgeService::serve_list(http::HttpServer& server, const Edge::ListRoute& route) {
  if (std::ranges::count(edge_.lists(), route.path, &Edge::ListRoute::path) > 1)
    throw Error(Disposition::stop, "two lists have the path " + route.path + "; give each a path of its own");
  const SqlList list(route, store_, callers_);
  try {
    list.check();
  } catch (const Error& error) {
    if (error.disposition() == Disposition::stop) throw;
    log_.warn("list " + route.path + " is served without a check of its statement: " + error.what());
  }
  server.get(route.path, guarded([this, list](const Request& request, MessagePtr& query) {
    if (auto refusal = callers_.check(request)) return *refusal;
    return list.page(request, query);
  }), reads_);
}

Response EdgeService::command(const Edge::CommandRoute& route, const Request& request, MessagePtr& command) {
  command = route.make();
  auto result = parse_command_request(route, request, callers_, *command);
  if (const auto* refusal = std::get_if<Response>(&result)) return *refusal;
  auto& parsed = std::get<CommandRequest>(result);
  // On an overloaded route, each command would otherwise use up all its patience before it is served.
  if (request.has_waited) parsed.patience = patience_under_overload;
  parsed.patience -= std::chrono::ceil<std::chrono::milliseconds>(std::chrono::steady_clock::now() - request.arrived);
  parsed.is_abandoned = request.is_abandoned;
  parsed.access = callers_.access_of(callers_.of(request, *command), route, part_);
  auto response = commands_.run(part_.step(route.step), *command, parsed);
  if (const auto& step = *part_.step(route.step).declared; step.cancels && response.status < 300) {
    const auto wanted = preferred_wait(request.header("prefer"));
    const auto place = waiting_places_.try_to_take();
    return await_cancellation(part_, step, store_, response, wanted.count() > 0 ? wanted : std::chrono::seconds(10),
                              [&] { return !place || stopping_; });
  }
  if (response.status == 201) complete(response, route, request);
  return response;
}

void EdgeService::complete(Response& response, const Edge::CommandRoute& route, const Request& request) {
  const auto body = nlohmann::json::parse(response.body, nullptr, false);
  if (!body.is_object()) return;  // a stored response is replayed whatever it holds
  const auto key = body.value("key", "");
  const auto saga_id = body.value("saga_id", "");
  const bool has_view =
      std::ranges::count(edge_.views(), route.path, &Edge::ViewRoute::path) > 0 && key != "." && key != "..";
  response.headers["Location"] =
      (has_view ? route.path + "/" : sagas_path + ("/" + percent_encode(saga_id)) + "?key=") +
      percent_encode(key);
  if (preferred_wait(request.header("prefer")).count() == 0 || part_.step(route.step).outside_sagas) return;
  try {
    auto result = saga(key, saga_id, request);
    if (result.status != 200) return;
    response.body = std::move(result.body);
    response.headers.merge(result.headers);
  } catch (const Error& error) {
    log_.warn(std::string("cannot wait for the result of an accepted command: ") + error.what(), {.saga = saga_id});
  }
}

Response EdgeService::saga(const std::string& key, const std::string& saga_id, const Request& request) {
  const auto wanted = preferred_wait(request.header("prefer"));
  const auto place = wanted.count() > 0 ? waiting_places_.try_to_take() : nullptr;
  const auto result = await_result(part_, store_, key, saga_id, wanted, [&] { return !place || stopping_; });
  if (!result.known) return saga_not_found();
  nlohmann::json members{{"key", key}, {"saga_id", saga_id}, {"state", result.state}, {"verdict", result.verdict}};
  if (result.end) {
    members["event"] = std::string(result.end->GetTypeName());
    members["data"] = fields_for_clients(edge_, *result.end);
  }
  const auto body = members.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  Response response{200, body, "application/json", {{"Vary", "Prefer"}}};
  if (place) response.headers["Preference-Applied"] = "wait=" + std::to_string(wanted.count());
  return response;
}

const Aggregate* EdgeService::visible_state(UnitOfWork& unit, const std::string& key, const Access& access) const {
  const auto* aggregate = is_key(key) ? unit.state(key) : nullptr;
  if (aggregate == nullptr) return nullptr;
  const auto is_allowed = access.ask(part_, key, aggregate);
  if (!is_allowed) log_.warn(is_allowed.error());
  return is_allowed.value_or(false) ? aggregate : nullptr;
}

Response EdgeService::saga_of_caller(const Request& request) {
  const auto key = part_.key_named(request.asked("key"));
  if (auto refusal = callers_.check(request)) return *refusal;
  if (const auto access = callers_.access_of(callers_.of(request)); access.has_rule()) {
    const auto transaction = store_.begin();
    UnitOfWork unit(part_, *transaction, settings_.limits, clock_.now());
    if (visible_state(unit, key, access) == nullptr) return saga_not_found();
  }
  return saga(key, request.rest, request);
}

Response EdgeService::view(const Edge::ViewRoute& route, const Request& request) try {
  const auto key = part_.key_named(request.rest);
  const auto caller = callers_.of(request);
  const auto access = callers_.access_of(caller);
  if (auto refusal = access.has_rule() || route.needs_caller ? callers_.check(request) : std::nullopt) return *refusal;
  const auto transaction = store_.begin();
  UnitOfWork unit(part_, *transaction, settings_.limits, clock_.now());
  const auto* aggregate = visible_state(unit, key, access);
  if (aggregate == nullptr) return no_such_aggregate(part_.declared().aggregate, key);
  const auto shown = route.show(key, *aggregate, caller);
  return {200, json_of(*shown) + "\n", "application/json", {{"ETag", entity_tag(unit.version(key))}}};
} catch (const detail::AbsentEvent& error) {
  throw std::logic_error("the view " + route.path + " failed, because " + error.what());  // no fault of the client
}

}  // namespace quadrille::runtime
