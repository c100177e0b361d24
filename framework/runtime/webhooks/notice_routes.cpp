#include "runtime/webhooks/notice_routes.hpp"

#include "contract/identity.hpp"
#include "contract/key_field.hpp"
#include "contract/message_value.hpp"
#include "core/key.hpp"
#include "core/sha256.hpp"
#include "core/strict_json.hpp"
#include "core/uuid.hpp"
#include "http/body.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/commands/webhook_body.hpp"
#include "runtime/steps/personal_text.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A body of 1 MiB has no room for more elements that each have an id and a key.
constexpr std::size_t max_webhook_elements = 50'000;

std::string in_element(std::string place, std::size_t index) {
  const auto star = place.find('*');
  return star == std::string::npos ? place : place.replace(star, 1, std::to_string(index));
}

bool is_wanted(const NoticeOptions& options, const WebhookBody& body, std::size_t index) {
  return std::ranges::all_of(options.when, [&](const auto& condition) {
    const std::pair<const std::string, std::string> found(condition.first,
                                                          body.text_at(in_element(condition.first, index)));
    return std::ranges::contains(options.when, found);
  });
}

/// A request of another type may have anything in place of the array.
std::vector<std::size_t> element_indexes(const NoticeOptions& options, const WebhookBody& body) {
  const auto star = options.data.find('*');
  if (star == std::string::npos) return {0};
  const auto path = options.data.substr(0, star == 0 ? 0 : star - 1);
  const auto indexes = body.indexes_at(path);
  const auto name = path.empty() ? "the body" : "the member " + path;
  if (!indexes && is_wanted(options, body, 0)) throw JsonError(name + " is not an array");
  if (!indexes) return {};
  if (indexes->size() > max_webhook_elements)
    throw JsonError(name + " has " + std::to_string(indexes->size()) + " elements, and the limit is " +
                    std::to_string(max_webhook_elements) + "; let the provider send smaller batches");
  return *indexes;
}

Notice read_notice(const Part& part, const Edge::NoticeRoute& route, const WebhookBody& body, std::size_t index,
                   google::protobuf::Message& command) {
  constexpr std::size_t max_bytes = 64U << 10U;
  const auto& options = route.options;
  const auto id = options.id == no_id ? new_uuid() : body.text_at(in_element(options.id, index));
  if (id.empty()) throw JsonError("the request has no delivery id at " + in_element(options.id, index));
  body.read(in_element(options.data, index), command);
  if (command.ByteSizeLong() > max_bytes)
    throw JsonError("its fields exceed 64 KiB; leave large ones out of the command");
  const auto& step = part.step(route.step);
  const auto key = part.key_of(command);
  const bool gets_new_key =
      key.empty() && step.declared->continues.empty() && contract::can_generate_key(*command.GetDescriptor());
  if (!is_key(key) && !gets_new_key)
    throw JsonError("its key field is empty, or has control characters or spaces at its ends");
  return {.step = &step,
          .command = command.SerializeAsString(),
          .value = key,
          .idempotency_key = options.id == no_id
                                 ? "\nnotice " + id
                                 : webhook_key(route.path, id) + sha256(contract::canonical_bytes(command)),
          .keep = options.keep,
          .may_be_dropped = options.may_be_dropped,
          .has_id = options.id != no_id};
}

}  // namespace

void check_notice_routes(const Part& part, const Edge& edge) {
  for (const auto& route : edge.notices()) {
    const auto require = [&](bool holds, const std::string& fix) {
      if (!holds) throw Error(Disposition::stop, "notice " + route.path + ": " + fix);
    };
    const auto& options = route.options;
    const auto& step = *part.step(route.step).declared;
    const auto has_star = [](const std::string& place) { return place.contains('*'); };
    require(step.start == contract::Start::command && step.input == route.command->GetTypeName(),
            "name a step whose command is " + std::string(route.command->GetTypeName()));
    require(options.verify != nullptr,
            "set `verify` to a check of the signature, such as those in quadrille/signature.hpp");
    require(!step.may_have_reader() || has_reader(part, step) || !options.when.empty(),
            "say which webhooks end the wait of " + step.name + ". For a payment, add Meaning " +
                contract::reader_function(step) + "(const " + std::string(route.command->GetDescriptor()->name()) +
                "&, Reader&) override. For a wait without money, select them with .when = {{\"type\", \"approved\"}}");
    require(options.keep.count() > 0 && options.keep <= std::chrono::days(365),
            "set `keep` to between 1 s and 365 days");
    require(!options.id.empty(),
            "begin its options with the place of the provider's delivery id, such as .id = \"id\", or with "
            ".id = quadrille::no_id if the provider sends none");
    require(options.id == no_id || has_star(options.id) == has_star(options.data),
            "write `*` in both `id` and `data`, because each element of an array needs its own id");
    require(has_star(options.data) ||
                std::ranges::none_of(options.when, [&](const auto& one) { return has_star(one.first); }),
            "`when` has a `*`, so write one in `data` too");
    require(!std::ranges::contains(edge.commands(), route.path, &Edge::CommandRoute::path),
            "a command has the same path; give each a path of its own");
  }
}

http::Response receive_notices(const Edge& edge, NoticeIntake& intake, const http::Request& request,
                               MessagePtr& command) {
  const auto& context = intake.context();
  const auto refuse = [&](const char* result, http::Response response, const std::string& cause) {
    context.instruments.metrics.add(telemetry::Counter::notices, {result});
    context.log.warn("a request to " + request.path + " was refused: " + cause);
    return response;
  };
  // Several routes may share a path, each with its own check of the signature and its own `when`.
  std::vector<const Edge::NoticeRoute*> routes;
  for (const auto& route : edge.notices())
    if (route.path == request.path && route.options.verify({request.headers, request.body})) routes.push_back(&route);
  intake.health().note_verification(request.path, !routes.empty(), context.clock.now());
  if (routes.empty())
    return refuse("unverified", invalid_signature(),
                  "its signature is invalid; check the secret and this machine's clock");

  std::multimap<std::size_t, Notice> by_element;  // the notices of an array run in its order, whatever their routes
  std::optional<http::Response> problem;
  // An invalid element does not keep the others of its request from being stored.
  const auto or_problem = [&](const auto& read) {
    try {
      read();
    } catch (const JsonError& error) {
      if (!problem)
        problem = refuse("invalid", http::problem(400, "The body is not a valid notice", error.what()),
                         command ? without_personal(error.what(), *command) : "its body is neither JSON nor a form");
    }
  };
  or_problem([&] {
    const WebhookBody body(request);
    for (const auto* route : routes) {
      command.reset(route->command->New());
      std::vector<std::size_t> indexes;
      or_problem([&] { indexes = element_indexes(route->options, body); });
      for (const auto i : indexes) {
        if (!is_wanted(route->options, body, i)) continue;
        command->Clear();
        or_problem([&] { by_element.emplace(i, read_notice(context.part, *route, body, i, *command)); });
      }
    }
  });
  std::vector<Notice> notices;
  notices.reserve(by_element.size());
  for (auto& [index, notice] : by_element) notices.push_back(std::move(notice));
  if (!intake.accept(notices)) return unavailable("Too many notices are stored. Send this one again later.");
  if (problem) return *problem;
  if (notices.empty()) context.instruments.metrics.add(telemetry::Counter::notices, {"ignored"});
  return {200, http::json_object({{"notice", notices.empty() ? "ignored" : "accepted"}}), "application/json", {}};
}

}  // namespace quadrille::runtime
