#include "replay/rerun/plan.hpp"

#include "contract/orchestration.hpp"
#include "core/scope.hpp"
#include "history/declared.hpp"
#include "quadrille/error.hpp"
#include "quadrille/v1/orchestration.pb.h"
#include "replay/casefile/case_events.hpp"
#include "replay/rerun/compare.hpp"
#include "replay/rerun/order.hpp"
#include "replay/rerun/step_records.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace quadrille::rerun {
namespace {

using casefile::v1::Run;

/// A person and the clock follow the same events of an orchestrator, so only its transition tells them apart.
bool is_moved_by_person(const runtime::Part& part, const Event& transition) {
  const auto event = part.parse(transition.type, transition.payload);
  const auto* field =
      contract::field_of_type(*event->GetDescriptor(), std::string(v1::SagaMove::descriptor()->full_name()));
  return field != nullptr &&
         static_cast<const v1::SagaMove&>(event->GetReflection()->GetMessage(*event, field)).cause() ==
             v1::SagaMove::PERSON;
}

/// Groups the participant's events into the runs that recorded them, and rebuilds the trigger of each run.
class Planner {
 public:
  Planner(const runtime::Part& part, const Recording& recording)
      : part_(part),
        recording_(recording),
        case_(recording.completed),
        declared_(part.model(), history::Declared::Knowledge::one_participant) {
    const auto& one = case_;
    if (!one.header().has_variation()) edits_ = edited_payloads(one, part.name());
    for (const auto& recorded : one.event()) {
      if (!events_.emplace(recorded.id(), casefile::to_event(recorded)).second) continue;  // came twice
      order_.push_back(recorded.id());
      if (recorded.saga_id() == one.header().saga_id()) effects_of_[recorded.causation_id()].push_back(recorded.id());
      if (recorded.left_out()) left_out_.insert(recorded.id());
    }
    for (const auto& id : order_)
      if (is_own(part_, events_.at(id))) unexplained_.insert(id);
  }

  Plan make() {
    Plan plan;
    plan.saga_id = case_.header().saga_id();
    plan.past = recording_.past;
    plan.ended = case_.header().ended();
    plan.makes_up_answers = case_.header().for_test() && !case_.header().keeps_events();
    plan.answers = answers_in(case_);
    for (const auto& id : order_) plan.end = std::max(plan.end, events_.at(id).recorded_at);
    plan.could_not = gaps();
    if (!plan.could_not.empty()) return plan;
    find_steps();
    for (const auto& id : order_) {
      const auto& event = events_.at(id);
      if (event.saga_id != case_.header().saga_id()) continue;  // brought along for its stream's sake
      auto delivered = event;
      if (const auto edit = edits_.find(id); edit != edits_.end())
        delivered.payload = edit->second.value_or(event.payload);
      add_heard(plan, delivered);
    }
    for (const auto& id : order_)
      if (unexplained_.contains(id)) explain(plan, events_.at(id));
    plan.items = with_the_past_joined(in_order(std::move(plan.items), events_));
    return plan;
  }

 private:
  /// A state cannot be folded from a part of a stream.
  [[nodiscard]] std::string gaps() const {
    for (const auto& id : unexplained_)
      if (left_out_.contains(id))
        return "the payload of " + events_.at(id).type +
               " was left out of the case, because no descriptor identifies its personal data; export it with the "
               "contracts of " +
               part_.name() + ", or --with-personal-data";
    std::map<StreamName, std::set<std::uint64_t>> versions;
    for (const auto& id : unexplained_) versions[events_.at(id).stream].insert(events_.at(id).version);
    for (const auto& [stream, known] : versions) {
      const auto past = recording_.past.find(stream);
      const auto count = known.size() + (past == recording_.past.end() ? 0 : past->second.version);
      if (*known.rbegin() != count)
        return "of stream " + stream.text() + " the case holds " + std::to_string(count) + " of " +
               std::to_string(*known.rbegin()) +
               " versions, so its state is not known; read the saga with --nats-url while " + part_.name() +
               " runs, which answers from its event store";
    }
    return {};
  }

  /// No run has seen a state between the earlier orders of its account, so their events become one item.
  [[nodiscard]] std::vector<Item> with_the_past_joined(std::vector<Item> items) const {
    std::map<std::string, std::uint64_t> oldest_seen;  // by key
    for (const auto& record : case_.header().step_record()) {
      if (record.participant() != part_.name()) continue;
      auto& version = oldest_seen.try_emplace(record.key(), record.version()).first->second;
      version = std::min<std::uint64_t>(version, record.version());
    }
    const auto is_past = [&](const Item& item) {
      if (item.run || item.recorded.front().saga_id == case_.header().saga_id()) return false;
      const auto seen = oldest_seen.find(item.recorded.front().stream.key);
      return seen == oldest_seen.end() || item.recorded.front().version <= seen->second;
    };
    std::vector<Item> joined;
    std::map<StreamName, std::size_t> places;
    auto item = items.begin();
    for (; item != items.end() && is_past(*item); ++item) {
      const auto [place, is_first] = places.try_emplace(item->recorded.front().stream, joined.size());
      if (is_first) joined.emplace_back();
      joined[place->second].at = item->at;
      joined[place->second].recorded.push_back(std::move(item->recorded.front()));
    }
    std::move(item, items.end(), std::back_inserter(joined));
    return joined;
  }

  /// The steps that it starts, or that what it says today does.
  void add_heard(Plan& plan, const Event& event) {
    if (!part_.upcasts(event.type) || left_out_.contains(event.id)) return add_heard(plan, event, event);
    try {
      for (const auto& newer : today(part_, {event})) add_heard(plan, event, newer);
    } catch (const Error&) {
      return;  // an upcaster that cannot read it; the aggregate that needs it says so
    }
  }

  void add_heard(Plan& plan, const Event& event, const Event& today) {
    for (const auto* step : part_.started_by(today.type)) {
      if (const auto& type = part_.event_type(today.type);
          !type.subject.empty() && event.stream.category != type.import_context(part_.name()))
        return;  // another participant's copy of an external event
      auto recorded = recorded_by(*step, event.id);
      const bool by_person = part_.orchestrates() && step->declared->name == contract::continue_step;
      if (!by_person || !recorded.empty()) add(plan, heard_run(*step, today), std::move(recorded));
    }
  }

  PlannedRun heard_run(const runtime::PlannedStep& step, const Event& event) {
    PlannedRun run;
    run.step = &step;
    run.heard = event;
    run.at = event.recorded_at;
    const auto& errors = recording_.stuck_errors;
    if (const auto error = errors.find({event.id, step.declared->name}); error != errors.end())
      run.recorded_error = error->second;
    run.cause = {"", event.saga_id, event.id, event.hops, event.traceparent, event.recorded_at};
    if (const auto edit = edits_.find(event.id); edit != edits_.end()) {
      run.note = "an operator edited this message before retrying it";
      if (!edit->second) run.missing = "the edited payload, which is only in the participant's step records";
    }
    if (left_out_.contains(event.id)) {
      run.missing =
          "the payload of " + event.type + ", which was left out because no descriptor identifies its personal data";
      return run;
    }
    try {
      auto message = part_.parse(event.type, event.payload);
      run.cause.key = part_.key_for(step, *message, event.stream.key);
      run.trigger = part_.trigger_for(step, std::move(message));
    } catch (const Error& error) {
      run.missing = error.what();
    }
    return run;
  }

  /// What the event is in the graph today; an upcaster may make several of it.
  [[nodiscard]] std::vector<history::Graph::Node> nodes_of(const Event& event) const {
    if (!part_.upcasts(event.type) || left_out_.contains(event.id)) return {declared_.event_of(event.type)};
    std::vector<history::Graph::Node> nodes;
    try {
      for (const auto& newer : today(part_, {event})) nodes.push_back(declared_.event_of(newer.type));
    } catch (const Error&) {
      return {};  // the aggregate that needs it reports the upcaster's error
    }
    return nodes;
  }

  void find_steps() {
    std::map<std::string, std::string> recorded;  // step names by event id
    for (const auto& record : case_.header().step_record())
      for (const auto& id : record.event_id()) recorded[id] = record.step();
    std::set<std::pair<std::string, TimePoint>> by_person;
    for (const auto& id : unexplained_)
      if (const auto& event = events_.at(id); part_.orchestrates() && is_moved_by_person(part_, event))
        by_person.emplace(event.causation_id, event.recorded_at);
    for (const auto& id : unexplained_) {
      const auto& event = events_.at(id);
      if (event.saga_id != case_.header().saga_id()) continue;
      const auto cause = events_.find(event.causation_id);
      if (by_person.contains({event.causation_id, event.recorded_at})) {
        const auto& saga = *part_.declared().orchestration;
        const bool by_client = !saga.cancel.empty() && cause != events_.end() && cause->second.type == saga.started;
        recorded[id] = by_client ? saga.cancel : contract::continue_step;
      }
      if (cause == events_.end() && !event.causation_id.empty()) continue;
      for (const auto from : cause == events_.end() ? std::vector{-1} : nodes_of(cause->second))
        for (const auto to : nodes_of(event))
          if (const auto step = to < 0 ? -1 : declared_.step_between(part_.name(), from, to, recorded[id]); step >= 0)
            steps_.emplace(id, &part_.step(declared_.graph().step(step).name));
    }
  }

  [[nodiscard]] const runtime::PlannedStep* step_of(const Event& event) const {
    const auto found = steps_.find(event.id);
    return found == steps_.end() ? nullptr : found->second;
  }

  /// Own events that the event caused in this step; explained from then on.
  std::vector<Event> recorded_by(const runtime::PlannedStep& step, const std::string& cause_id) {
    std::vector<Event> recorded;
    for (const auto& id : effects_of_[cause_id]) {
      const auto& event = events_.at(id);
      if (unexplained_.contains(id) && step_of(event) == &step) recorded.push_back(event);
    }
    // A failure and a late success of one wait have the same cause, but each has a notice of its own.
    if (!step.declared->finishes.empty() && recorded.size() > 1) recorded.resize(1);
    for (const auto& event : recorded) unexplained_.erase(event.id);
    return recorded;
  }

  /// An own event that no event started a step for: a timer's, a command's, or one whose cause is not in the case.
  void explain(Plan& plan, const Event& event) {
    const auto* step = event.saga_id == case_.header().saga_id() ? step_of(event) : nullptr;
    const auto cause = events_.find(event.causation_id);
    if (step != nullptr && step->declared->start == contract::Start::timer && cause != events_.end())
      return add(plan, timer_run(*step, cause->second), recorded_by(*step, event.causation_id));
    if (step != nullptr && step->declared->start == contract::Start::command)
      return add(plan, command_run(*step, event), recorded_by(*step, event.causation_id));
    unexplained_.erase(event.id);
    plan.items.push_back({std::nullopt, {event}, event.recorded_at});
  }

  /// Commands are not recorded. What the step recorded carries most of one: fields of the same name and type.
  PlannedRun command_run(const runtime::PlannedStep& step, const Event& recorded) {
    PlannedRun run;
    run.step = &step;
    run.start = Run::COMMAND;
    run.heard = recorded;
    run.cause = {recorded.stream.key, recorded.saga_id, recorded.causation_id, 0, recorded.traceparent, {}};
    run.note = "the command is not in the recording: it was rebuilt from the fields of the same name that " +
               recorded.type + " carries";
    try {
      auto rebuilt = rebuild_command(part_, *step.declared, recorded);
      run.trigger = std::move(rebuilt.command);
      run.unknown_fields = std::move(rebuilt.unknown_fields);
    } catch (const std::exception& error) {
      run.missing = error.what();
    }
    return run;
  }

  static void add(Plan& plan, PlannedRun run, std::vector<Event> recorded) {
    if (!recorded.empty()) run.at = recorded.front().recorded_at;
    // An operator who has run a timer has given it a reason, which the arming event lacks.
    if (auto scope = Scope::of(run.cause.traceparent); !recorded.empty()) {
      const auto reason = Scope::of(recorded.front().traceparent).operator_reason();
      const bool differs = reason != scope.operator_reason();
      scope.set_operator_reason(reason);
      if (differs) run.cause.traceparent = scope.into(run.cause.traceparent);
    }
    const auto at = run.at;
    plan.items.push_back({std::move(run), std::move(recorded), at});
  }

  const runtime::Part& part_;
  const Recording& recording_;
  const casefile::v1::Case& case_;
  const history::Declared declared_;
  std::map<std::string, Event> events_;
  std::map<std::string, const runtime::PlannedStep*> steps_;  ///< by the id of an own event
  std::vector<std::string> order_;
  std::map<std::string, std::vector<std::string>> effects_of_;  ///< the ids of the saga's events, by their cause
  std::set<std::string> left_out_;
  std::map<std::string, std::optional<std::string>> edits_;
  std::set<std::string> unexplained_;
};

}  // namespace

PlannedRun timer_run(const runtime::PlannedStep& step, const Event& armed_by) {
  PlannedRun run;
  run.step = &step;
  run.start = Run::TIMER;
  run.heard = armed_by;
  run.trigger = std::make_unique<v1::Timer>();
  run.cause = {armed_by.stream.key, armed_by.saga_id, armed_by.id, armed_by.hops, armed_by.traceparent, {}};
  return run;
}

Plan plan(const runtime::Part& part, const Recording& recording) { return Planner(part, recording).make(); }

}  // namespace quadrille::rerun
