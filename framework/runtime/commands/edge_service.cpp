#include "runtime/commands/edge_service.hpp"

#include "core/key.hpp"
#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/commands/idempotency_policy.hpp"
#include "runtime/steps/personal_text.hpp"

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

}  // namespace

EdgeService::EdgeService(const Part& part, const Edge& edge, Store& store, CommandRunner& commands, const Clock& clock,
                         const telemetry::Log& log, Settings settings)
    : part_(part),
      edge_(edge),
      store_(store),
      commands_(commands),
      clock_(clock),
      log_(log),
      settings_(settings),
      view_places_(settings_.most_at_once) {}

template <class Work>
Response EdgeService::in_turn(Places& places, std::chrono::seconds patience, const Work& work) {
  const auto place = places.take(patience);
  if (!place) return unavailable("There is too much to do; nothing was done, send the same request again.");
  MessagePtr asked;  // as soon as it is read; errors may repeat what it holds
  try {
    return work(asked);
  } catch (...) {
    const auto failure = current_failure("");
    return response_to(failure, asked ? without_personal(failure.reason, *asked) : failure.reason, log_);
  }
}

void EdgeService::serve(http::HttpServer& server) {
  for (const auto& route : edge_.commands()) {
    static_cast<void>(part_.step(route.step));  // a wrong name stops the start, not the first request
    server.post(route.path, [this, &route](const Request& request) {
      return in_turn(command_places_, std::chrono::seconds(2),
                     [&](MessagePtr& asked) { return with_policy_link(command(route, request, asked)); });
    });
  }
  server.get(idempotency_policy_path, [](const Request&) { return idempotency_policy(); });
  for (const auto& route : edge_.views())
    server.get_below(route.path, [this, &route](const Request& request) {
      return in_turn(view_places_, std::chrono::seconds(10), [&](MessagePtr&) { return view(route, request); });
    });
}

Response EdgeService::command(const Edge::CommandRoute& route, const Request& request, MessagePtr& command) {
  command = route.make();
  const auto result = parse_command_request(route, request, settings_.caller_header, *command);
  if (const auto* refusal = std::get_if<Response>(&result)) return *refusal;
  const auto& parsed = std::get<CommandRequest>(result);
  return commands_.run(part_.step(route.step), *command, parsed);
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
