#include "runtime/commands/edge_service.hpp"

#include "core/key.hpp"
#include "core/lower_case.hpp"
#include "core/sha256.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "runtime/common/fault_point.hpp"
#include "runtime/steps/personal_text.hpp"
#include "telemetry/instruments.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace quadrille::runtime {
namespace {

using http::problem;
using http::Request;
using http::Response;

/// Keys and callers have to be short enough for an index, and the same for everybody who reads them.
bool is_plain(const std::string& name) {
  constexpr std::size_t longest = 255;
  return !name.empty() && name.size() <= longest &&
         std::ranges::all_of(name, [](char c) { return c >= 0x20 && c < 0x7f; });
}

/// Equal messages give equal bytes, also where they have maps.
std::string same_bytes(const google::protobuf::Message& message) {
  std::string bytes;
  google::protobuf::io::StringOutputStream text(&bytes);
  google::protobuf::io::CodedOutputStream output(&text);
  output.SetSerializationDeterministic(true);
  message.SerializeToCodedStream(&output);
  output.Trim();
  return bytes;
}

std::string to_json(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  options.always_print_primitive_fields = true;
  std::string json;
  static_cast<void>(google::protobuf::util::MessageToJsonString(message, &json, options));
  return json + "\n";
}

/// An escaped one, in valid JSON.
bool holds_nul(std::string_view json) {
  constexpr std::string_view escaped = "\\u0000";
  for (auto at = json.find(escaped); at != std::string_view::npos; at = json.find(escaped, at + 1)) {
    const auto before = json.find_last_not_of('\\', at);  // an even number of backslashes before it are text
    if ((at - before) % 2 == 1) return true;
  }
  return false;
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
                     [&](MessagePtr& asked) { return command(route, request, asked); });
    });
  }
  for (const auto& route : edge_.views())
    server.get_below(route.path, [this, &route](const Request& request) {
      return in_turn(view_places_, std::chrono::seconds(10), [&](MessagePtr&) { return view(route, request); });
    });
}

Response EdgeService::command(const Edge::CommandRoute& route, const Request& request, MessagePtr& command) {
  auto key = request.header("idempotency-key");
  if (!is_plain(key))
    return problem(
        400, "The header Idempotency-Key is missing or malformed",
        "Send a new unique value (a UUID; at most 255 printable ASCII characters) with each new request and the "
        "same one when repeating it.");
  if (!settings_.caller_header.empty()) {
    const auto caller = request.header(lower_case(settings_.caller_header));
    if (!is_plain(caller))
      return problem(401, "Nobody says who asks",
                     "What stands before this service names the caller in the header " + settings_.caller_header +
                         " (at most 255 printable ASCII characters).");
    key = caller + "\n" + key;  // neither holds a line break
  }
  command = route.make();
  const auto parsed = google::protobuf::util::JsonStringToMessage(request.body, command.get());
  if (!parsed.ok())
    return problem(400, "The body is not a valid " + command->GetDescriptor()->name(), std::string(parsed.message()));
  if (holds_nul(request.body))
    return problem(400, "The body is not a valid " + command->GetDescriptor()->name(),
                   "It has a text with the sign \\u0000, which cannot be stored.");
  if (const auto complaint = route.complaint(*command))
    return problem(400, "The body is not a valid " + command->GetDescriptor()->name(), *complaint);
  const auto hash = sha256(route.path + "\n" + same_bytes(*command));
  return commands_.run(part_.step(route.step), *command, {key, hash, next_traceparent(request.header("traceparent"))});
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
