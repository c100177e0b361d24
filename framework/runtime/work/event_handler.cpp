#include "runtime/work/event_handler.hpp"

#include "contract/declared.hpp"
#include "core/key.hpp"
#include "core/needs_other_version.hpp"
#include "core/scope.hpp"
#include "core/trace_context.hpp"
#include "runtime/steps/personal_text.hpp"

#include <algorithm>
#include <exception>

namespace quadrille::runtime {
namespace {

std::string command_key_of(const Part& part, const google::protobuf::Message& event) {
  if (part.event_type(std::string(event.GetTypeName())).command_to.empty()) return {};
  const auto& type = *event.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i)
    if (const auto* field = type.field(i); contract::field_option(*field).command_key() &&
                                           field->type() == google::protobuf::FieldDescriptor::TYPE_STRING &&
                                           !field->is_repeated())
      return event.GetReflection()->GetString(event, field);
  return {};
}

}  // namespace

EventHandler::Targets EventHandler::targets(const Event& event) const {
  Targets targets;
  if (!may_start_something(event)) return targets;
  bool gathers = false;
  try {
    for (const auto& message : part_.read(event.type, event.payload))
      for (const auto* step : part_.started_by(std::string(message->GetTypeName()))) {
        targets.command_key = command_key_of(part_, *message);
        targets.steps.insert(step->declared->name);
        gathers |= !step->declared->gathers.empty();
        if (auto key = part_.key_for(*step, *message, event.stream.key); is_key(key))
          targets.keys.insert(std::move(key));
      }
  } catch (...) {  // an upcaster may throw anything
    return {};     // handle() says so, where it is isolated from the rest of its batch
  }
  if (gathers || targets.keys.size() != 1 || targets.keys.contains(event.stream.key)) return targets;
  auto scope = Scope::of(event.traceparent);
  if (const auto item = scope.item(); item && item->number > 0 && item->count > 1)
    targets.item = {std::string(scope.leave_item()), item->number};
  return targets;
}

void EventHandler::handle(const Event& event, UnitOfWork& unit, std::uint32_t attempt) const {
  for (const auto& call : unit.journal().calls.records)
    if (call.is_open() && part_.declared().find_step(call.step) == nullptr)
      throw NeedsOtherVersion("step " + call.step + ", which this program does not have, has the open call " +
                              call.key());
  if (!may_start_something(event)) return;
  if (is_replaced(event.type))
    throw Error(Disposition::park,
                "an older version of " + part_.name() + " had a step for the retired event " + event.type +
                    "; give this version an upcaster for it, or discard the message",
                ReasonClass::contract);
  for (auto& message : part_.read(event.type, event.payload))
    for (const auto* step : part_.started_by(std::string(message->GetTypeName())))
      run(*step, *message, event, attempt, unit);
}

std::string EventHandler::shown(std::string error, const Event& event) const {
  try {
    for (const auto& message : part_.read(event.type, event.payload)) error = without_personal(error, *message);
  } catch (...) {
    return error;  // what cannot be read has not got as far as a step
  }
  return error;
}

void EventHandler::run(const PlannedStep& step, const google::protobuf::Message& message, const Event& event,
                       std::uint32_t attempt, UnitOfWork& unit) const {
  const auto key = part_.key_for(step, message, event.stream.key);
  MessagePtr own(message.New());
  own->CopyFrom(message);
  const auto trigger = part_.trigger_for(step, std::move(own));
  const auto result = unit.run(step, *trigger,
                               {.key = key,
                                .saga_id = event.saga_id,
                                .id = event.id,
                                .hops = event.hops,
                                .traceparent = event.traceparent,
                                .recorded_at = event.recorded_at,
                                .attempt = attempt,
                                .subject = event.subject,
                                .command_key = command_key_of(part_, message)});
  unit.note_end(part_.event_type(std::string(message.GetTypeName())), event.saga_id);
  log_.debug(result.recorded.empty() ? "step returned no new event" : "step decided",
             {.saga = event.saga_id,
              .step = step.declared->name,
              .event = event.id,
              .type = event.type,
              .trace = trace_id(event.traceparent)});
}

bool EventHandler::compensates(const Event& event) const {
  const auto compensated_by = [&](const std::string& type) {
    return std::ranges::any_of(part_.started_by(type), [](const auto* step) { return step->is_compensation(); });
  };
  if (!part_.upcasts(event.type)) return compensated_by(event.type);
  try {
    return std::ranges::any_of(part_.read(event.type, event.payload), [&](const auto& message) {
      return compensated_by(std::string(message->GetTypeName()));
    });
  } catch (...) {
    return false;
  }
}

bool EventHandler::may_start_something(const Event& event) const {
  return part_.upcasts(event.type) || !part_.started_by(event.type).empty() || is_replaced(event.type);
}

void EventHandler::know_older(const std::set<std::string>& abilities) {
  // A version that only drops subscriptions means to skip their events.
  const bool has_new = std::ranges::any_of(heard_types_, [&](const auto& type) { return !abilities.contains(type); });
  for (const auto& type : abilities)
    if (has_new && part_.is_deprecated(type) && std::ranges::count(heard_types_, type) == 0) replaced_types_.insert(type);
  knows_older_ = true;
}

}  // namespace quadrille::runtime
