#include "history/standing.hpp"

#include "contract/items.hpp"
#include "contract/orchestration.hpp"
#include "contract/timers.hpp"
#include "history/ledger.hpp"
#include "history/order.hpp"
#include "history/supervision.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::history {
namespace {

State end_state(const Declared& declared, const Instance& instance, const std::vector<Wait>& waits) {
  const auto has = [&](v1::SagaRole::Role role) {
    return std::ranges::any_of(instance.ends, [&](auto end) { return declared.graph().event(end).has_role(role); });
  };
  const auto is_undone = [](const Debt& debt) { return debt.undone.has_value(); };
  if (has(v1::SagaRole::END_STUCK)) return State::stuck;
  if (has(v1::SagaRole::END_UNDONE))
    return std::ranges::all_of(compensation_ledger(declared.graph(), instance), is_undone) ? State::cancelled : State::compensating;
  // A command outside all sagas has no end event. It is over when no step has to answer it.
  const bool is_no_saga = instance.saga < 0 && waits.empty() && declared.is_complete() && std::ranges::count(instance.happened, -1, &Happening::event) == 0;
  return instance.has_ended() || is_no_saga ? State::completed : State::running;
}

/// One part of a saga being judged.
class Judgement {
 public:
  Judgement(const Declared& declared, const Instances& instances, const Instance& instance,
            const std::vector<Event>& events)
      : declared_(declared),
        graph_(declared.graph()),
        instance_(instance),
        events_(events),
        view_(instance.saga < 0 ? nullptr : &declared.sagas()[static_cast<std::size_t>(instance.saga)]),
        waits_(instances.waits_for(instance)) {}

  [[nodiscard]] Standing tell(std::span<const Holdup> holdups) const {
    Standing standing;
    standing.started_at = instance_.started;
    standing.latest_at = instance_.latest;
    standing.key = event_of(0).stream.key;
    if (view_ != nullptr) {
      standing.saga = view_->name;
      if (view_->declared != nullptr && view_->declared->deadline.count() > 0)
        standing.deadline_at = instance_.started + view_->declared->deadline;
    }
    for (const auto& wait : waits_)
      standing.waiting.push_back(
          {graph_.full_name(wait.step), event_of(wait.place).id, instance_.happened[wait.place].recorded_at});
    std::ranges::sort(standing.waiting);
    standing.failure = failure();
    standing.ledger = ledger();
    standing.pivot = pivot();
    standing.undoing = said(v1::SagaRole::END_UNDONE) || is_turned_round(standing);
    if (standing.undoing) standing.cancellation = cancellation_of(graph_, instance_, events_);
    if (instance_.has_ended()) {
      const auto end = std::ranges::find(instance_.happened, instance_.ends.front(), &Happening::event);
      standing.ended_at = end->recorded_at;
      standing.end_event_id = events_[end->number].id;
    } else {
      standing.timers = timers();
      standing.remaining = remaining();
    }
    standing.state = end_state(declared_, instance_, waits_);
    if (standing.state == State::running && standing.undoing) standing.state = State::compensating;
    for (auto& found : violations(declared_, instance_))
      if (found.is_error && std::string_view(found.code) != "QDR207" && std::ranges::count(standing.violations, found.what, &Violation::what) == 0)
        standing.violations.push_back(std::move(found));
    if (is_over(standing.state) && !standing.ended_at) standing.ended_at = instance_.latest;
    if (!is_over(standing.state))
      for (const auto& holdup : holdups) add_if_behind(holdup, standing);
    return standing;
  }

 private:
  [[nodiscard]] const Event& event_of(std::size_t place) const { return events_[instance_.happened[place].number]; }
  [[nodiscard]] bool has_happened(Graph::Node step) const {
    return std::ranges::find(instance_.happened, step, &Happening::step) != instance_.happened.end();
  }
  [[nodiscard]] std::vector<Graph::Node> steps_of_saga() const {
    std::vector<Graph::Node> steps;
    if (view_ != nullptr)
      std::ranges::copy_if(view_->nodes, std::back_inserter(steps),
                           [&](Graph::Node node) { return graph_.is_step(node); });
    return steps;
  }
  [[nodiscard]] bool said(v1::SagaRole::Role role) const {
    return std::ranges::any_of(instance_.ends, [&](Graph::Node end) { return graph_.event(end).has_role(role); });
  }

  /// A compensation is next, or something has failed or was undone and no open way leads forward.
  [[nodiscard]] bool is_turned_round(const Standing& standing) const {
    const auto undoes = [&](Graph::Node step) { return step >= 0 && graph_.step(step).kind == v1::COMPENSATION; };
    const auto& happened = instance_.happened;
    if (instance_.has_ended()) return false;
    // An orchestrator turns round when it handles a refusal, even if it still waits for the rest of a group.
    if (std::ranges::any_of(happened, [&](const auto& one) { return one.step >= 0 && graph_.conducts(one.step); }))
      return std::ranges::any_of(happened, [&](const Happening& one) {
        if (one.event >= 0 && declared_.commands_undo(one.event)) return true;
        if (one.step < 0 || one.cause < 0 || !graph_.conducts(one.step) || standing.pivot == Pivot::passed)
          return false;
        const auto reply = happened[static_cast<std::size_t>(one.cause)].event;
        return reply >= 0 && graph_.event(reply).failure;
      });
    if (std::ranges::any_of(waits_, undoes, &Wait::step)) return true;
    if (waits_.empty() && undoes(happened.back().step)) return true;
    if (standing.pivot == Pivot::passed) return false;
    if (waits_.empty()) {
      // A timer's failure may only ask the pivot's owner to give up, and a timer that a failure arms may try again.
      const auto& last = happened.back();
      return last.step >= 0 && graph_.event(last.event).failure && !graph_.step(last.step).timeout &&
             !declared_.may_complete(last.event) && std::ranges::none_of(graph_.next(last.step), [&](Graph::Node next) {
               return graph_.is_step(next) && declared_.may_complete(next);
             });
    }
    return declared_.is_complete() && (standing.failure || std::ranges::any_of(happened, undoes, &Happening::step)) &&
           std::ranges::none_of(waits_, [&](const Wait& wait) { return declared_.may_complete(wait.step); });
  }

  /// Adds another saga's stuck message if a step of this saga cannot run before it.
  void add_if_behind(const Holdup& holdup, Standing& standing) const {
    for (std::size_t i = 0; i < instance_.happened.size() && holdup.saga_id != instance_.saga_id; ++i) {
      const auto node = instance_.happened[i].event;
      if (node < 0 || event_of(i).stream != holdup.stream || event_of(i).version <= holdup.version) continue;
      for (const auto step : graph_.next(node)) {
        const auto answers = [&](const Happening& one) { return one.step == step && std::cmp_equal(one.cause, i); };
        if (graph_.step(step).participant != holdup.reason.participant || graph_.step(step).kind == v1::OBSERVER ||
            graph_.is_awaited(step) || graph_.step(step).timeout || std::ranges::any_of(instance_.happened, answers))
          continue;
        auto& reason = standing.stuck.emplace_back(holdup.reason);
        reason.behind = holdup.saga_id;
        reason.error = "waits behind a stuck message of saga " + holdup.saga_id + ": " + reason.error;
        reason.since = std::max(reason.since, event_of(i).recorded_at);
        return;
      }
    }
  }

  [[nodiscard]] std::optional<Failure> failure() const {
    for (std::size_t i = 0; i < instance_.happened.size(); ++i) {
      const auto node = instance_.happened[i].event;
      if (node >= 0 && graph_.event(node).failure)
        return Failure{event_of(i).source, graph_.event(node).short_name, event_of(i).id};
    }
    return std::nullopt;
  }

  [[nodiscard]] std::vector<LedgerEntry> ledger() const {
    std::vector<LedgerEntry> entries;
    auto debts = compensation_ledger(graph_, instance_);
    std::ranges::copy(late_successes(graph_, instance_), std::back_inserter(debts));
    for (const auto& [place, compensation, undone] : debts) {
      const auto& done = instance_.happened[place];
      entries.push_back({graph_.full_name(done.step), graph_.event(done.event).short_name, done.recorded_at,
                         graph_.full_name(compensation), undone ? event_of(*undone).id : "",
                         undone ? event_of(*undone).recorded_at : TimePoint{},
                         graph_.step(done.step).late == graph_.event(done.event).name});
    }
    return entries;
  }

  /// The step is the pivot, or answers its question in its place.
  [[nodiscard]] bool decides(Graph::Node node) const {
    const auto& step = graph_.step(node);
    if (step.kind == v1::OBSERVER) return false;
    return step.kind == v1::PIVOT || std::ranges::any_of(steps_of_saga(), [&](Graph::Node other) {
             return graph_.step(other).kind == v1::PIVOT && step.is_rival_of(graph_.step(other));
           });
  }

  [[nodiscard]] Pivot pivot() const {
    auto found = Pivot::open;
    for (const auto& happening : instance_.happened) {
      if (happening.step < 0 || !decides(happening.step)) continue;
      if (graph_.step(happening.step).leaves_open(graph_.event(happening.event))) continue;
      if (!graph_.event(happening.event).failure) return Pivot::passed;
      found = Pivot::refused;
    }
    return found;
  }

  /// In a loop, each round arms a timer of its own. Those of items are not told apart.
  [[nodiscard]] bool has_fired(Graph::Node timer, const Happening& arming) const {
    if (graph_.is_per_item(timer)) return has_happened(timer);
    return std::ranges::any_of(instance_.happened, [&](const Happening& one) {
      if (one.step != timer) return false;
      if (one.cause < 0) return one.recorded_at >= arming.recorded_at;
      const auto& cause = instance_.happened[static_cast<std::size_t>(one.cause)];
      return cause.cause == arming.cause && cause.recorded_at == arming.recorded_at;
    });
  }

  /// An orchestrator has one timer, for its latest command. It pauses longer between repetitions than this says.
  [[nodiscard]] std::optional<ArmedTimer> orchestrator_timer() const {
    std::optional<ArmedTimer> timer;
    for (const auto& one : instance_.happened) {
      const auto* participant = graph_.model().find_participant(events_[one.number].source);
      if (one.event < 0 || participant == nullptr || !participant->orchestration) continue;
      for (const auto& step : participant->orchestration->steps)
        if (step.command == graph_.event(one.event).name)
          timer = {participant->name + "." + contract::time_out_step, one.recorded_at + step.timeout};
    }
    return timer;
  }

  /// Nothing if the timer has fired, and does not repeat.
  [[nodiscard]] std::optional<TimePoint> next_firing(Graph::Node timer, const Happening& arming) const {
    const auto timeout = graph_.step(timer).timeout.value_or(contract::Timeout{});
    TimePoint due_at = arming.recorded_at + timeout.after;
    if (!has_fired(timer, arming)) return due_at;
    if (timeout.every.count() == 0) return std::nullopt;
    for (const auto& one : instance_.happened)
      if (one.step == timer) due_at = one.recorded_at + timeout.every;
    return due_at;
  }

  [[nodiscard]] std::vector<ArmedTimer> timers() const {
    std::vector<ArmedTimer> armed;
    if (auto timer = orchestrator_timer()) armed.push_back(std::move(*timer));
    for (const auto& happening : instance_.happened) {
      if (happening.step < 0 || graph_.conducts(happening.step)) continue;
      auto followers = graph_.next(happening.step);
      std::ranges::copy(graph_.next(happening.event), std::back_inserter(followers));
      for (const auto step : followers) {
        if (!graph_.is_step(step) || !graph_.step(step).timeout) continue;
        const auto due_at = next_firing(step, happening);
        if (!due_at) continue;
        const bool replaced = contract::replaces_timer(graph_.model(), graph_.step(step), graph_.step(happening.step));
        const auto cancels = [&](const Happening& later) {
          if (replaced && later.step == happening.step && later.number > happening.number &&
              later.cause != happening.cause)
            return true;
          return later.step >= 0 && later.recorded_at >= happening.recorded_at &&
                 contract::ends_wait(graph_.model(), graph_.step(step), graph_.step(later.step),
                                     graph_.event(later.event));
        };
        if (contract::is_item_of(graph_.step(happening.step), graph_.event(happening.event).name) ||
            (!graph_.is_per_item(step) && std::ranges::any_of(instance_.happened, cancels)))
          continue;
        armed.push_back({graph_.full_name(step), *due_at});
      }
    }
    std::ranges::stable_sort(armed, {}, &ArmedTimer::due_at);
    return armed;
  }

  /// Steps that may still come, behind those it waits for.
  [[nodiscard]] std::vector<std::string> remaining() const {
    std::vector<std::string> names;
    if (view_ == nullptr) return names;
    std::vector<Graph::Node> from;
    for (const auto& wait : waits_) from.push_back(wait.step);
    const auto ahead = graph_.reach(from, [&](Graph::Node node) { return !view_->nodes.contains(node); });
    for (const auto step : steps_of_saga())
      if (ahead.contains(step) && std::ranges::find(from, step) == from.end()) names.push_back(graph_.full_name(step));
    return names;
  }

  const Declared& declared_;
  const Graph& graph_;
  const Instance& instance_;
  const std::vector<Event>& events_;
  const SagaView* view_;
  const std::vector<Wait> waits_;
};

/// A saga of which no contract is known: when it was, and no more.
Standing unexplained(const std::vector<Event>& events) {
  Standing standing;
  standing.started_at = events.front().recorded_at;
  standing.latest_at = events.front().recorded_at;
  for (const auto& event : events) {
    standing.started_at = std::min(standing.started_at, event.recorded_at);
    standing.latest_at = std::max(standing.latest_at, event.recorded_at);
    if (standing.key.empty() && !is_supervision(event)) standing.key = event.stream.key;
  }
  return standing;
}

/// The part in which the step is; the last one where that cannot be told.
Standing& part_of(std::vector<Standing>& parts, const Declared* declared, const std::string& step) {
  for (auto& part : parts) {
    const int saga = declared == nullptr ? -1 : declared->saga_of(part.saga);
    if (saga < 0) continue;
    for (const auto node : declared->sagas()[static_cast<std::size_t>(saga)].nodes)
      if (declared->graph().is_step(node) && declared->graph().full_name(node) == step) return part;
  }
  return parts.back();
}

/// A person's word on how it ended outranks what the events leave open.
void resolve(Standing& standing) {
  for (const auto& act : standing.acts) {
    const auto state = resolved_state(act);
    if (!state) continue;
    standing.state = *state;
    standing.resolved = true;
    standing.ended_at = act.at;
  }
}

}  // namespace

State state_of(const Declared& declared, const Instances& instances, const Instance& instance) {
  if (std::ranges::any_of(violations(declared, instance), &Violation::needs_operator)) return State::stuck;
  return end_state(declared, instance, instances.waits_for(instance));
}

std::optional<State> resolved_state(const Act& act) {
  constexpr std::string_view prefix = "resolve:";
  const auto state = act.act.starts_with(prefix) ? state_of(act.act.substr(prefix.size())) : std::nullopt;
  return state && is_over(*state) ? state : std::nullopt;
}

std::vector<std::string> Standing::owed() const {
  std::vector<std::string> names;
  for (const auto& entry : ledger)
    if (owes(entry)) names.push_back(entry.compensation);
  return names;
}

const Standing& leading_part(const std::vector<Standing>& parts) {
  auto part = std::ranges::find(parts, State::stuck, &Standing::state);
  if (part == parts.end()) part = std::ranges::find_if(parts, [](const auto& one) { return one.ended_at.has_value(); });
  return part == parts.end() ? parts.front() : *part;
}

std::vector<Standing> standings(const Declared* declared, std::vector<Event> events, TimePoint now,
                                std::span<const Holdup> holdups) {
  events = causal_order(std::move(events));
  const auto saga_id = events.front().saga_id;
  const auto supervision = supervision_of(events);
  std::vector<Standing> parts;
  const bool has_story = !std::ranges::all_of(events, is_supervision);
  if (declared != nullptr && has_story) {
    std::erase_if(events, is_supervision);
    Instances instances(*declared);
    for (const auto& event : events) static_cast<void>(instances.take(event));
    for (const auto& instance : instances.all())
      parts.push_back(Judgement(*declared, instances, instance, events).tell(holdups));
  } else {
    parts.push_back(unexplained(events));
  }
  for (const auto& stuck : supervision.stuck) {
    auto& part = part_of(parts, declared, stuck.step);
    // An operator who discards a late success has reversed it by hand.
    const auto reversed = std::ranges::find_if(part.ledger, [&](const LedgerEntry& entry) {
      return stuck.discarded && entry.is_late && entry.compensation == stuck.step && entry.undone_by.empty();
    });
    if (reversed != part.ledger.end()) part.ledger.erase(reversed);
    // What was discarded is missed only while the saga waits for it.
    const bool waits = std::ranges::find(part.waiting, stuck.step, &WaitedStep::step) != part.waiting.end();
    if (!stuck.discarded || waits) part.stuck.push_back(stuck);
  }
  for (const auto& act : supervision.acts) parts.back().acts.push_back(act);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    auto& part = parts[i];
    part.saga_id = saga_id;
    part.part = static_cast<int>(i);
    const bool late = part.deadline_at && *part.deadline_at < now;
    if (!is_over(part.state) && part.stuck.empty() && late)
      part.stuck.push_back({.step = part.waiting.empty() ? "" : part.waiting.front().step,
                            .error = "past its deadline",
                            .since = *part.deadline_at});
    if (part.state == State::cancelled && !part.owed().empty()) {
      part.state = State::compensating;
      part.deadline_at.reset();  // the saga has met it, and a late success can come at any time
    }
    std::ranges::stable_sort(part.stuck, {}, &StuckReason::since);
    if (!part.stuck.empty()) part.state = State::stuck;
    // An operator cancels a saga by firing its timer.
    if (part.cancellation && part.cancellation->by_timer && std::ranges::count(part.acts, "cancel", &Act::act) > 0)
      part.cancellation->by = "an operator";
    resolve(part);
    part.nominal_state = part.state;
    const auto broken = std::ranges::find_if(part.violations, &Violation::needs_operator);
    if (broken == part.violations.end() || part.resolved) continue;
    part.state = State::stuck;
    part.stuck.push_back({.step = broken->code, .reason_class = ReasonClass::contract, .error = broken->what, .since = part.latest_at});
  }
  return parts;
}

}  // namespace quadrille::history
