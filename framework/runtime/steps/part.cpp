#include "runtime/steps/part.hpp"

#include "contract/arming.hpp"
#include "contract/cancelling_events.hpp"
#include "contract/fingerprint.hpp"
#include "contract/identity.hpp"
#include "contract/key_field.hpp"
#include "contract/loops.hpp"
#include "contract/open_events.hpp"
#include "contract/orchestration.hpp"
#include "contract/origin.hpp"
#include "contract/timers.hpp"
#include "core/needs_other_version.hpp"
#include "core/sha256.hpp"
#include "quadrille/error.hpp"

#include <google/protobuf/dynamic_message.h>

#include <algorithm>
#include <set>

namespace quadrille::runtime {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::DescriptorPool;
using google::protobuf::FieldDescriptor;
using google::protobuf::MessageFactory;

std::string faults_text(const std::vector<contract::Fault>& faults) {
  std::string text;
  for (const auto& fault : faults) text += "\n  " + fault.location.file + ": " + fault.what + "; " + fault.repair;
  return text;
}

/// An orchestrated saga that breaks a law of such sagas is not begun.
void check_laws(const contract::Participant& participant) {
  if (!participant.orchestration) return;
  std::string text;
  for (const auto& law : contract::broken_laws(*participant.orchestration, participant.location))
    text += "\n  " + law.location.file + (law.location.line > 0 ? ":" + std::to_string(law.location.line) : "") + ": " +
            law.code + ": " + law.what + "; " + law.repair;
  if (!text.empty())
    throw Error(Disposition::stop, "the saga that " + participant.name + " orchestrates cannot be run:" + text +
                                       "\n`quadrille check` reports the same before the program is built");
}

}  // namespace

std::string string_field(const google::protobuf::Message& message, const std::string& name) {
  return contract::key_text(message, *message.GetDescriptor()->FindFieldByName(name));
}

const Descriptor* Part::linked(const std::string& type) const {
  return (dynamic_ ? participant_.contract().file()->pool() : DescriptorPool::generated_pool())
      ->FindMessageTypeByName(type);
}

Part::Part(Participant& participant, const std::map<std::string, std::chrono::milliseconds>& timeouts,
           const telemetry::Log* step_log)
    : participant_(participant), step_log_(step_log), fingerprint_(contract::fingerprint(participant.contract())) {
  auto reading = contract::read_participant(participant.contract());
  if (!reading.faults.empty())
    throw Error(Disposition::stop, "the contract of " + std::string(participant.contract().full_name()) +
                                       " has errors:" + faults_text(reading.faults));
  if (participant.fingerprint() != fingerprint_)
    throw Error(Disposition::stop, "contract drift: the steps of " + std::string(participant.contract().full_name()) +
                                       " were generated from contract " +
                                       std::string(participant.fingerprint()).substr(0, 12) + " but contract " +
                                       fingerprint_.substr(0, 12) +
                                       " is linked; build generated headers and services again from one tree");
  model_ = std::move(reading.model);
  if (participant.contract().file()->pool() != DescriptorPool::generated_pool()) {
    const auto factory = std::make_shared<google::protobuf::DynamicMessageFactory>();
    factory->SetDelegateToGeneratedFactory(true);  // the orchestrator reads SagaMove as its generated class
    dynamic_ = factory;
  }
  check_laws(declared());
  const auto aggregate = participant.new_aggregate();
  // An orchestrator's state machine takes the place of the rules.
  if (!orchestrates()) contract::add_implied_open_events(*participant.contract().file(), model_);
  contract::Model whole_file;
  const auto depends_on_others = [this](const contract::Step& step) {
    return contract::may_end_a_loop(step) || (step.kind == v1::PIVOT && !step.open_events.empty()) ||
           contract::may_be_cancelled(declared(), step);
  };
  if (std::ranges::any_of(declared().steps, depends_on_others))
    whole_file = contract::read(std::vector{participant.contract().file()}).model;
  rules_ = std::make_unique<history::Rules>(model_, declared(), &whole_file);
  participant.upcasters(upcasters_);
  if (const auto shape = aggregate->shape(); !shape.empty()) snapshot_shape_ = sha256(fingerprint_ + shape);
  plan(timeouts);
  if (orchestrates()) return;
  for (const auto& step : steps_) {
    step->cancelled_by = contract::cancelling_events(whole_file, *step->declared);
    step->is_or_triggers_pivot = contract::is_or_triggers_pivot(whole_file, *step->declared);
  }
}

bool Part::is_cancelling(const std::string& event_type) const {
  return std::ranges::any_of(steps_, [&](const auto& step) { return step->cancelled_by.contains(event_type); });
}

std::vector<StreamName> Part::streams_of(const std::string& key) const {
  std::vector<StreamName> streams{stream_of(key)};
  for (const auto& category : command_categories_) streams.push_back({category, key});
  return streams;
}

void Part::plan(const std::map<std::string, std::chrono::milliseconds>& timeouts) {
  const auto& contract = participant_.contract();
  if (orchestrates() && !timeouts.empty())
    throw Error(Disposition::stop, "setting timeout: '" + timeouts.begin()->first + "' cannot be set for " + name() +
                                       ", which orchestrates a saga; its contract declares the timeout of each step");
  for (const auto& [name, after] : timeouts) {
    const auto* timer = declared().find_step(name);
    if (timer == nullptr || !timer->timeout)
      throw Error(Disposition::stop, "setting timeout: '" + name + "' is not a timer step of " + this->name() +
                                         "; its contract declares which steps have a timeout");
  }
  std::set<std::string> categories;
  for (const auto& [name, event] : model_.events)
    if (orchestrates() && !event.command_to.empty()) categories.insert(event.aggregate);
  command_categories_.assign(categories.begin(), categories.end());
  auto earlier_loops = contract::earlier_loops(*contract.file());
  auto inner_loops = contract::inner_loops(*contract.file());
  for (const auto& step : declared().steps) {
    const auto& method = *contract.FindMethodByName(step.rpc);
    auto planned = std::make_unique<PlannedStep>();
    planned->declared = &step;
    planned->index = method.index();
    planned->arms_what_it_chooses = orchestrates();
    planned->begins_anew = declared().begins_anew(step);
    planned->fan_out = step.fan_out();
    planned->correlation = contract::correlation_field(model_, step);
    planned->inner_loops = inner_loops[step.full_name()];
    planned->earlier_loops = earlier_loops[step.full_name()];
    planned->outside_sagas = contract::is_outside_sagas(model_, step);
    for (const auto& event : step.emits()) emitted_.insert(event);
    for (const auto& event : step.emits())
      for (const auto& timer : declared().steps)
        if (contract::ends_wait(model_, timer, step, event_type(event))) planned->ends_waits.emplace(event, timer.name);
    for (const auto& other : declared().steps)
      if (other.timeout &&
          (orchestrates() ? other.name == contract::time_out_step
                          : std::ranges::count(contract::arming_steps(declared(), other), &step) > 0)) {
        const auto replaced = timeouts.find(other.name);
        planned->timers.push_back({other.name, replaced == timeouts.end() ? other.timeout->after : replaced->second});
      }
    // Heard from nobody: it is parked, and a person has it tried.
    if (orchestrates() && step.rpc == contract::continue_step)
      started_by_[declared().orchestration->moved].push_back(planned.get());
    for (std::size_t t = 0; t < planned->declared->triggers.size(); ++t) {
      const auto& event = planned->declared->triggers[t];
      if (const auto& field = planned->declared->trigger_fields[t]; !field.empty())
        planned->trigger_field[event] =
            (orchestrates() ? method.output_type() : method.input_type())->FindFieldByName(field);
      started_by_[event].push_back(planned.get());
    }
    steps_.push_back(std::move(planned));
  }
}

std::string Part::key_named(const std::string& text) const {
  const auto has_text_key = [this](const std::string& name) {
    const auto& type = event_type(name);
    const auto* field = type.find_field(type.key_field);
    return field == nullptr || field->text;
  };
  if (std::ranges::any_of(emitted_, has_text_key)) return text;
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  return text.substr(0, sign) + text.substr(std::min(text.find_first_not_of('0', sign), text.size()));
}

const std::vector<const PlannedStep*>& Part::started_by(const std::string& event_type) const {
  static const std::vector<const PlannedStep*> none;
  const auto found = started_by_.find(event_type);
  return found == started_by_.end() ? none : found->second;
}

std::vector<std::string> Part::heard_types() const {
  auto types = upcasters_.types();
  for (const auto& [type, steps] : started_by_) types.push_back(type);
  return types;
}

bool Part::knows(const std::string& event_type) const {
  if (upcasters_.knows(event_type)) return true;
  const auto* type = linked(event_type);
  return type != nullptr && contract::is_event(*type);
}

bool Part::is_deprecated(const std::string& event_type) const {
  const auto* type = linked(event_type);
  return type != nullptr && type->options().deprecated();
}

void Part::check_origin(const Event& event) const {
  if (const auto wrong = contract::wrong_origin(model_, event))
    throw Error(Disposition::park, *wrong, ReasonClass::contract);
}

const PlannedStep& Part::step(std::string_view name) const {
  const auto found = std::ranges::find_if(steps_, [&](const auto& step) { return step->declared->name == name; });
  if (found == steps_.end())
    throw Error(Disposition::stop, "participant " + this->name() + " has no step '" + std::string(name) + "'");
  return **found;
}

MessagePtr Part::parse(const std::string& type, const std::string& payload) const {
  const auto* descriptor = linked(type);
  if (descriptor == nullptr) throw NeedsOtherVersion("event type " + type + " is not compiled into this program");
  MessagePtr message(
      (dynamic_ ? dynamic_.get() : MessageFactory::generated_factory())->GetPrototype(descriptor)->New());
  if (!message->ParseFromString(payload))
    throw Error(Disposition::park, "the payload is not a " + type + " (" + std::to_string(payload.size()) + " bytes)",
                ReasonClass::contract);
  return message;
}

std::vector<MessagePtr> Part::read(const std::string& type, const std::string& payload) const {
  std::vector<MessagePtr> today;
  if (upcasters_.knows(type))
    upcast(type, payload, 0, today);
  else
    today.push_back(parse(type, payload));
  return today;
}

void Part::upcast(const std::string& type, const std::string& payload, int depth,
                  std::vector<MessagePtr>& today) const {
  constexpr int most = 32;
  if (depth == most) throw Error(Disposition::stop, "the upcasters of " + name() + " form a cycle at " + type);
  for (auto& event : upcasters_.upcast(type, payload)) {
    const std::string newer(event->GetTypeName());
    if (newer != type && upcasters_.knows(newer))
      upcast(newer, event->SerializeAsString(), depth + 1, today);
    else
      today.push_back(std::move(event));
  }
}

MessagePtr Part::trigger_for(const PlannedStep& step, MessagePtr event) const {
  if (step.trigger_field.empty()) return event;
  const auto* field = step.trigger_field.at(std::string(event->GetTypeName()));
  MessagePtr trigger(event->GetReflection()->GetMessageFactory()->GetPrototype(field->containing_type())->New());
  if (field->is_repeated())
    trigger->GetReflection()->AddAllocatedMessage(trigger.get(), field, event.release());
  else
    trigger->GetReflection()->SetAllocatedMessage(trigger.get(), event.release(), field);
  return trigger;
}

std::string Part::key_of(const google::protobuf::Message& message) const {
  const auto* field = contract::key_field(*message.GetDescriptor());
  return field == nullptr ? std::string{} : contract::key_text(message, *field);
}

std::string Part::key_for(const PlannedStep& step, const google::protobuf::Message& event,
                          const std::string& stream_key) const {
  if (!step.correlation.empty() && !event_type(std::string(event.GetTypeName())).subject.empty()) return stream_key;
  const auto& contract = *step.declared;
  if (contract.key.empty() || contract.key_in(event_type(std::string(event.GetTypeName()))) != contract.key)
    return key_of(event);
  auto key = string_field(event, contract.key);
  return key.empty() && contract.key_is_inferred ? key_of(event) : key;
}

std::set<std::string> Part::correlation_fields(const std::string& event_type) const {
  std::set<std::string> fields;
  for (const auto& step : steps_)
    if (!step->correlation.empty() && std::ranges::count(step->declared->continues, event_type) > 0)
      fields.insert(step->correlation);
  return fields;
}

void Part::set_key(google::protobuf::Message& message, const std::string& key) const {
  contract::set_key_text(message, *contract::key_field(*message.GetDescriptor()), key);
}

std::vector<google::protobuf::Message*> Part::events_of(const PlannedStep& step,
                                                        google::protobuf::Message& outcome) const {
  const auto* type = outcome.GetDescriptor();
  if (contract::is_event(*type)) return {&outcome};
  const auto* reflection = outcome.GetReflection();
  std::vector<google::protobuf::Message*> events;
  for (int i = 0; i < type->field_count(); ++i) {
    const auto* field = type->field(i);
    if (field->is_repeated()) {
      for (int item = 0; item < reflection->FieldSize(outcome, field); ++item)
        events.push_back(reflection->MutableRepeatedMessage(&outcome, field, item));
      continue;
    }
    if (!reflection->HasField(outcome, field)) {
      if (orchestrates()) continue;
      const auto* choice = field->real_containing_oneof();
      if (choice == nullptr || !reflection->HasOneof(outcome, choice))
        throw Error(Disposition::park,
                    "step " + step.declared->name + " returned an outcome without '" +
                        (choice == nullptr ? std::string(field->name()) : std::string(choice->name())) +
                        "'; a step returns one event of each group, or step.already_recorded()",
                    ReasonClass::contract);
      continue;
    }
    if (field->message_type() != v1::Nothing::descriptor())
      events.push_back(reflection->MutableMessage(&outcome, field));
  }
  return events;
}

const contract::EventType& Part::event_type(const std::string& name) const {
  const auto* type = model_.find_event(name);
  if (type == nullptr)
    throw Error(Disposition::stop, "event type " + name + " is not in the contract of " + this->name());
  return *type;
}

}  // namespace quadrille::runtime
