#include "contract/declared.hpp"
#include "contract/message_value.hpp"
#include "core/clock.hpp"
#include "core/subject.hpp"
#include "core/uuid.hpp"
#include "memory/memory_store.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/replayed.hpp"
#include "runtime/records/effect_step.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/work/unit_of_work.hpp"
#include "runtime/waits/waits.hpp"
#include "testing/witness.hpp"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>

namespace quadrille::testing {
namespace {

constexpr const char* the_saga = "11111111-1111-4111-8111-111111111111";

/// Virtual time: stands still.
class StoppedClock final : public Clock {
 public:
  [[nodiscard]] TimePoint now() const override { return TimePoint(std::chrono::hours(24 * 365 * 50)); }
};

std::string shown(const google::protobuf::Message& message) {
  // Not ShortDebugString, which current Protobuf prefixes with a changing marker.
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetExpandAny(true);
  std::string text;
  static_cast<void>(printer.PrintToString(message, &text));
  return std::string(message.GetDescriptor()->name()) + " { " + text + (text.empty() ? " }" : "}");
}

template <class Pointers>
std::string shown_all(const Pointers& messages) {
  std::string text;
  for (const auto& message : messages) text += "\n  " + shown(*message);
  return text.empty() ? "\n  nothing" : text;
}

bool same(const runtime::MessagePtr& one, const runtime::MessagePtr& other) {
  return one->GetDescriptor() == other->GetDescriptor() && contract::have_same_value(*one, *other);
}

}  // namespace

struct ScenarioBase::Impl {
  Impl(Participant& participant, Store* external)
      : replayed(dynamic_cast<ReplayedBase*>(&participant)),
        witness(participant),
        part(witness),
        in_memory(clock),
        store(external != nullptr ? *external : in_memory) {}

  void run(const runtime::PlannedStep& step, const google::protobuf::Message& trigger, const std::string& key,
           const std::string& saga, bool joined = false) {
    const auto transaction = store.begin();
    runtime::UnitOfWork unit(part, *transaction, {}, clock.now());
    try {
      unit.run(step, trigger,
               {.key = key,
                .saga_id = saga,
                .id = "22222222-2222-4222-8222-222222222222",
                .traceparent = trace_context(step),
                .joined = joined,
                .is_scenario = true});
    } catch (const NotYet& not_yet) {
      not_yet_said = not_yet.what();
      return;
    }
    if (replayed != nullptr) {
      auto& answers = replayed->current_answers(step.declared->name);
      std::vector<std::string> types;
      for (const auto& [key, events] : unit.said())
        for (const auto& event : events) types.push_back(event.type);
      if (!types.empty())
        for (const auto& timer : runtime::timer_effects(part, step, types))
          answers.note_effect(timer.function(), {timer.argument().begin(), timer.argument().end()});
      answers.compare_effects(step.declared->name);
    }
    unit.flush();
    transaction->commit();
  }

  [[nodiscard]] std::string trace_context(const runtime::PlannedStep& step) const {
    if (replayed != nullptr)
      if (const auto& trace = replayed->current_answers(step.declared->name).trace(); !trace.empty()) return trace;
    Scope scope;
    scope.set_rounds(step.declared->bound ? step.declared->bound->loop : "", round - 1);
    return scope.into("");
  }

  /// The aggregate that a correlation value names, or else the value itself.
  [[nodiscard]] std::string resolve(const runtime::PlannedStep& step, const std::string& value) {
    return runtime::waiting_aggregate(step, *store.begin(), value).value_or(value);
  }

  /// Runs the step that takes a complete message of a join.
  void run_joined(const google::protobuf::Message& trigger) {
    const auto* reflection = trigger.GetReflection();
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    reflection->ListFields(trigger, &fields);
    const auto declared = std::ranges::find(part.declared().steps, trigger.GetTypeName(), &contract::Step::input);
    if (fields.empty() || declared == part.declared().steps.end())
      throw std::runtime_error("when: " + shown(trigger) + " has no event, or starts no step of " + part.name());
    const auto& step = part.step(declared->name);
    const auto& event = fields[0]->is_repeated() ? reflection->GetRepeatedMessage(trigger, fields[0], 0)
                                                 : reflection->GetMessage(trigger, fields[0]);
    begin(part.key_for(step, event, part.key_of(event)));
    run(step, trigger, current_key, the_saga, true);
  }

  /// What the steps have said since begin(). Throws where one has said NotYet.
  [[nodiscard]] std::vector<runtime::MessagePtr> said() {
    if (not_yet_said) throw std::runtime_error("the step returned " + *not_yet_said);
    std::vector<runtime::MessagePtr> events;
    const auto all = history(current_key);
    for (std::size_t i = versions_before; i < all.size(); ++i)
      events.push_back(part.parse(all[i].type, all[i].payload));
    return events;
  }

  /// With the keys that the framework would fill.
  [[nodiscard]] std::vector<runtime::MessagePtr> filled(const std::vector<const google::protobuf::Message*>& events) {
    std::vector<runtime::MessagePtr> copies;
    for (const auto* event : events) {
      auto& copy = copies.emplace_back(event->New());
      copy->CopyFrom(*event);
      if (part.key_of(*copy).empty()) part.set_key(*copy, current_key);
    }
    return copies;
  }

  [[nodiscard]] std::vector<Event> history(const std::string& key) {
    const auto transaction = store.begin();
    const auto stream = part.stream_of(key);
    auto histories = transaction->events().load(std::span(&stream, 1));
    return std::move(histories[stream]);
  }

  void begin(const std::string& key) {
    current_key = key;
    versions_before = history(key).size();
    not_yet_said.reset();
  }

  StoppedClock clock;
  ReplayedBase* replayed;  // null for an ordinary service
  Witness witness;         // for what is covered
  runtime::Part part;
  std::uint32_t round = 1;
  memory::MemoryStore in_memory;
  Store& store;
  std::string current_key;
  std::size_t versions_before = 0;
  std::optional<std::string> not_yet_said;
};

ScenarioBase::ScenarioBase(Participant& participant, Store* store)
    : impl_(std::make_unique<Impl>(participant, store)) {}
ScenarioBase::~ScenarioBase() = default;

void ScenarioBase::add_resource(std::string_view resource, std::int64_t total) {
  const auto transaction = impl_->store.begin();
  if (!transaction->quantities().add(resource, total))
    throw std::runtime_error("a resource's total must not be negative");
  transaction->commit();
}

void ScenarioBase::record(const google::protobuf::Message& event) {
  const std::string type(event.GetTypeName());
  const auto key = impl_->part.key_of(event);
  if (key.empty()) throw std::runtime_error("given: " + shown(event) + " has an empty key");
  Event recorded;
  recorded.id = new_uuid();
  recorded.type = type;
  recorded.source = impl_->part.name();
  if (!impl_->part.upcasts(type)) {  // else it is one of old, which the contract does not know any more
    const auto& declared = impl_->part.event_type(type);
    recorded.subject = event_subject(key, declared.context, declared.aggregate, declared.short_name);
  }
  recorded.stream = impl_->part.stream_of(key);
  recorded.version = impl_->history(key).size() + 1;
  recorded.saga_id = the_saga;
  recorded.payload = event.SerializeAsString();
  const auto transaction = impl_->store.begin();
  runtime::OpenTransaction database(*transaction);
  runtime::store_correlations(impl_->part, database, event, key, true);
  transaction->events().append({recorded});
  transaction->commit();
}

void ScenarioBase::trigger(const google::protobuf::Message& trigger) {
  if (contract::trigger_option(*trigger.GetDescriptor())) return impl_->run_joined(trigger);
  const auto& part = impl_->part;
  const auto key = part.key_of(trigger);
  if (key.empty()) throw std::runtime_error("when: " + shown(trigger) + " has an empty key");
  impl_->begin(key);
  const std::string type(trigger.GetTypeName());
  bool started = false;
  for (const auto& today : part.read(type, trigger.SerializeAsString()))
    for (const auto* step : part.started_by(std::string(today->GetTypeName()))) {
      runtime::MessagePtr own(today->New());
      own->CopyFrom(*today);
      const auto target = part.key_for(*step, *today, impl_->resolve(*step, key));
      if (!started) impl_->begin(target);
      impl_->run(*step, *part.trigger_for(*step, std::move(own)), target, the_saga);
      started = true;
    }
  for (const auto& step : part.declared().steps)
    if (step.start == contract::Start::command && step.input == type) {
      if (!started) impl_->begin(impl_->resolve(part.step(step.name), key));
      impl_->run(part.step(step.name), trigger, impl_->current_key, step.continues.empty() ? "" : the_saga);
      started = true;
    }
  if (!started) throw std::runtime_error("when: " + type + " starts no step of " + part.name());
}

void ScenarioBase::set_round(std::uint32_t number) { impl_->round = std::max(number, 1U); }

void ScenarioBase::fire(const std::string& timer_step, const std::string& key) {
  impl_->begin(key);
  impl_->run(impl_->part.step(timer_step), v1::Timer(), key, the_saga);
}

void ScenarioBase::expect(const std::vector<const google::protobuf::Message*>& events) {
  const auto actual = impl_->said();
  const auto expected = impl_->filled(events);
  if (!std::ranges::equal(actual, expected, same))
    throw std::runtime_error("expected:" + shown_all(expected) + "\nbut the participant emitted:" + shown_all(actual));
}

void ScenarioBase::expect_among(const std::vector<const google::protobuf::Message*>& events) {
  const auto actual = impl_->said();
  const auto expected = impl_->filled(events);
  auto from = actual.begin();
  for (const auto& event : expected) {
    from = std::find_if(from, actual.end(), [&](const auto& one) { return same(one, event); });
    if (from == actual.end())
      throw std::runtime_error("expected among others:" + shown_all(expected) +
                               "\nbut the participant emitted:" + shown_all(actual));
    ++from;
  }
}

void ScenarioBase::expect_not_yet() {
  if (!impl_->not_yet_said) throw std::runtime_error("expected NotYet, but the step decided");
}

std::int64_t ScenarioBase::free(std::string_view resource) {
  const auto transaction = impl_->store.begin();
  const auto quantity = transaction->quantities().find(resource);
  if (!quantity) throw std::runtime_error("there is no resource " + std::string(resource));
  return quantity->total - quantity->held;
}

std::vector<std::string> ScenarioBase::armed() {
  const auto transaction = impl_->store.begin();
  std::vector<std::string> steps;
  for (const auto& deadline : transaction->deadlines().take_due(TimePoint::max(), 1000)) steps.push_back(deadline.step);
  return steps;
}

}  // namespace quadrille::testing
