#include "runtime/commands/cancellation.hpp"

#include "contract/orchestration.hpp"
#include "http/body.hpp"
#include "quadrille/v1/orchestration.pb.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <thread>

namespace quadrille::runtime {
namespace {

bool begins_compensating(const google::protobuf::Message& event) {
  const auto* field =
      contract::field_of_type(*event.GetDescriptor(), std::string(v1::SagaMove::descriptor()->full_name()));
  v1::SagaMove move;
  return field != nullptr &&
         move.ParseFromString(event.GetReflection()->GetMessage(event, field).SerializeAsString()) &&
         move.progress().state() == v1::SagaProgress::COMPENSATING;
}

Cancellation shown_by(const Part& part, const contract::Step& step, const google::protobuf::Message& message) {
  const auto* event = part.model().find_event(std::string(message.GetTypeName()));
  if (event == nullptr) return Cancellation::undecided;
  if (event->has_role(v1::SagaRole::END_UNDONE) || (part.orchestrates() && begins_compensating(message)))
    return Cancellation::in_time;
  if (event->has_role(v1::SagaRole::END_DONE)) return Cancellation::too_late;
  const bool decides = std::ranges::any_of(part.declared().steps, [&](const contract::Step& other) {
    return other.is_rival_of(step) && !other.leaves_open(*event) && std::ranges::count(other.emits(), event->name) > 0;
  });
  if (!decides) return Cancellation::undecided;
  return event->failure ? Cancellation::in_time : Cancellation::too_late;
}

}  // namespace

Cancellation cancellation_of(const Part& part, const contract::Step& step, Transaction& transaction,
                             const std::string& key, const std::string& saga_id) {
  auto result = Cancellation::undecided;
  transaction.events().for_each(part.stream_of(key), [&](const Event& event) {
    if (event.saga_id != saga_id) return;
    for (const auto& message : part.read(event.type, event.payload))
      if (result == Cancellation::undecided) result = shown_by(part, step, *message);
  });
  return result;
}

http::Response cancel_response(Cancellation result, const std::string& key, const std::string& saga_id) {
  if (result == Cancellation::too_late)
    return http::problem(410, "It is too late to cancel",
                         "The saga of '" + key + "' has reached the step that cannot be undone, and goes on.");
  return {200, http::json_object({{"key", key}, {"saga_id", saga_id}}), "application/json", {}};
}

http::Response await_cancellation(const Part& part, const contract::Step& step, Store& store,
                                  const http::Response& accepted, std::chrono::seconds timeout,
                                  const std::function<bool()>& give_up) {
  constexpr std::chrono::milliseconds max_pause{200};
  const auto body = nlohmann::json::parse(accepted.body, nullptr, false);
  if (!body.is_object()) return accepted;
  const auto key = body.value("key", "");
  const auto saga_id = body.value("saga_id", "");
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto result = Cancellation::undecided;
  for (std::chrono::milliseconds pause{4};; pause = std::min(pause * 3 / 2, max_pause)) {
    result = cancellation_of(part, step, *store.begin(), key, saga_id);
    if (result != Cancellation::undecided || std::chrono::steady_clock::now() >= deadline || give_up()) break;
    std::this_thread::sleep_for(pause);
  }
  auto response = cancel_response(result, key, saga_id);
  if (result == Cancellation::undecided) {
    response.status = 202;
    response.headers["Retry-After"] = "1";
  }
  return response;
}

}  // namespace quadrille::runtime
