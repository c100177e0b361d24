#include "checker/evolution/evolution.hpp"
#include "core/time_text.hpp"

#include <algorithm>

namespace quadrille::evolution {
namespace {

using checker::Finding;
using checker::Severity;

bool has(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

/// Compares one thing with what it was.
class Changes {
 public:
  explicit Changes(std::vector<Finding>& findings) : findings_(findings) {}

  void participants(const contract::Model& before, const contract::Model& after) {
    for (const auto& old : before.participants) {
      const auto* now = after.find_participant(old.name);
      if (now == nullptr) {
        error(old.location, {old.name},
              "participant " + old.name + " was removed: its undelivered messages are never handled",
              "let it run until no saga needs it, then remove it");
        continue;
      }
      for (const auto& step : old.steps) {
        const auto* same = now->find_step(step.name);
        if (same != nullptr)
          steps(step, *same, before, after);
        else
          add(step.kind == v1::OBSERVER ? Severity::warning : Severity::error, now->location, {step.full_name()},
              step.full_name() + " was removed" +
                  (step.kind == v1::OBSERVER ? "" : ": sagas in flight that reach it hang"),
              "keep the step until the last saga that may need it has ended");
      }
      if (old.orchestration && now->orchestration) conducted(old, *now);
    }
  }

  void sagas(const contract::Model& before, const contract::Model& after) {
    for (const auto& old : before.sagas) {
      const auto* now = after.find_saga(old.name);
      if (now == nullptr || (now->deadline < old.deadline && now->deadline.count() > 0) ||
          (now->deadline.count() == 0 && old.deadline.count() > 0))
        warning(
            now == nullptr ? old.location : now->location, {old.name},
            "saga " + old.name + " had a deadline of " + duration_text(old.deadline) + " and has " +
                (now == nullptr || now->deadline.count() == 0 ? "none" : duration_text(now->deadline)) +
                " now: sagas in flight are evaluated by the new one",
            "check saga durations before shortening the deadline; without a deadline, hanging sagas are not reported");
    }
  }

  void events(const contract::Model& before, const contract::Model& after) {
    for (const auto& [name, old] : before.events) {
      const auto* now = after.find_event(name);
      if (now == nullptr) continue;  // QDR173's
      if (old.subject_pattern() != now->subject_pattern())
        error(now->location, {name},
              name + " moves from " + old.subject_pattern() + " to " + now->subject_pattern() +
                  ": consumers of the old version no longer receive it",
              "emit both for one retention period, as a new event");
      if (old.key_field != now->key_field)
        error(now->location, {name},
              name + " was keyed by " + old.key_field + " and is by " + now->key_field +
                  ": its versions fall into other streams",
              "make a new event with the new key");
      for (const auto& role : old.roles)
        if (std::ranges::none_of(now->roles, [&](const auto& other) {
              return other.saga() == role.saga() && other.role() == role.role();
            }))
          error(now->location, {name},
                name + " no longer has role " + v1::SagaRole::Role_Name(role.role()) + " in saga " + role.saga() +
                    ": sagas in flight are classified incorrectly",
                "keep the role, or let a new event take it over while both exist");
      for (const auto& role : now->roles)
        if (std::ranges::none_of(old.roles, [&](const auto& other) {
              return other.saga() == role.saga() && other.role() == role.role();
            }))
          warning(now->location, {name},
                  name + " has the role " + v1::SagaRole::Role_Name(role.role()) + " in saga " + role.saga() +
                      " now: sagas that began before are evaluated by it, too",
                  "check that the role is correct for sagas in flight");
      if (old.failure != now->failure && !is_retired(after, name))
        error(now->location, {name},
              name + (now->failure ? " is a failure now" : " is no longer a failure") +
                  ": the compensations that follow it were declared for the other",
              "make a new event");
    }
  }

 private:
  using Names = std::vector<std::string>;
  void add(Severity severity, const contract::Location& location, Names about, std::string message, std::string hint) {
    findings_.push_back({"QDR174", severity, location, std::move(message), std::move(hint), {}, std::move(about), ""});
  }
  void error(const contract::Location& location, Names about, std::string message, std::string hint) {
    add(Severity::error, location, std::move(about), std::move(message), std::move(hint));
  }
  void warning(const contract::Location& location, Names about, std::string message, std::string hint) {
    add(Severity::warning, location, std::move(about), std::move(message), std::move(hint));
  }

  /// A contract does not show the upcasters of a program, so this can only be a warning.
  void needs_upcaster(const contract::Step& step, const std::string& event, const contract::EventType& successor) {
    warning(step.location, {step.full_name(), event},
            step.full_name() + " replaces " + event + " by " + successor.short_name + ", so " + step.participant +
                " needs an upcaster for the sagas in flight",
            "check that its upcasters() has all.renamed<" + successor.short_name + ">(\"" + event + "\"), or a split");
  }

  void steps(const contract::Step& old, const contract::Step& now, const contract::Model& before,
             const contract::Model& after) {
    const auto name = old.full_name();
    kinds(old, now);
    for (const auto& trigger : old.triggers)
      if (const auto next = replacement(before, after, trigger, old.triggers, now.triggers); !next.empty() && !after.find_participant(now.participant)->external)
        needs_upcaster(now, trigger, after.events.at(next));
      else if (!has(now.triggers, trigger))
        add(old.kind == v1::OBSERVER ? Severity::warning : Severity::error, now.location, {name, trigger},
            name + " no longer consumes " + trigger +
                (old.kind == v1::OBSERVER ? "" : ": sagas that have emitted it hang"),
            "keep the trigger until the last saga that may emit it has ended");
    for (const auto& trigger : now.triggers)
      if (!has(old.triggers, trigger) && before.find_event(trigger) != nullptr)
        warning(now.location, {name, trigger},
                name + " consumes " + trigger + " now: a redelivered old event triggers it",
                "check that this is safe: it runs for events published after the deployment");
    for (const auto& emitted : old.emits())
      if (const auto next = replacement(before, after, emitted, old.emits(), now.emits()); !next.empty())
        needs_upcaster(now, emitted, after.events.at(next));
      else if (!has(now.emits(), emitted))
        warning(now.location, {name, emitted},
                name + " no longer emits " + emitted + ": its consumers are no longer triggered",
                "remove the event's consumers in a later deployment");
    if (old.compensated_by != now.compensated_by)
      error(now.location, {name},
            name + " was compensated by " + (old.compensated_by.empty() ? "nothing" : old.compensated_by) +
                " and is by " + (now.compensated_by.empty() ? "nothing" : now.compensated_by) +
                ": sagas in flight are undone by the wrong one",
            "let the new compensation understand what the old step did, and drain or pin the old sagas");
    promises(old, now);
    times(old, now);
    identities(old, now, before, after);
  }

  /// Stored joins and waits were made for the old contract.
  void identities(const contract::Step& old, const contract::Step& now, const contract::Model& before,
                  const contract::Model& after) {
    const auto report = [&](const std::string& option, const std::string& what) {
      error(now.location, {old.full_name(), option}, old.full_name() + what,
            "let the running sagas end first, or add a new step for new sagas");
    };
    if (std::ranges::any_of(old.triggers, [&](const auto& name) {
          return old.key_in(before.events.at(name)) != now.key_in(before.events.at(name));
        }))
      report("key", " uses another aggregate key, so running sagas lose their state");
    const auto joins = [](const contract::Step& step) { return step.start == contract::Start::all_of; };
    if ((joins(old) || joins(now)) &&
        (old.start != now.start || old.triggers != now.triggers || old.gathers != now.gathers))
      report("join", " joins other events, so the partial joins of running sagas may never complete");
    if (!old.wait_is_inferred && std::ranges::any_of(old.continues, [&](const auto& name) {
          return (!has(now.continues, name) && replacement(before, after, name, old.continues, now.continues).empty()) ||
                 old.input_key != now.input_key;
        }))
      report("continues", " no longer finds the sagas that wait for it");
  }

  /// A conducted saga that is in flight goes on with what it has not begun, in the order of the new contract.
  void conducted(const contract::Participant& old, const contract::Participant& now) {
    Names before;
    Names after;
    const auto as_step = [&](const contract::OrchestratedStep& one) {
      contract::Step step;
      step.participant = now.name;
      step.name = one.name;
      step.kind = one.kind;
      step.location = one.location;
      return step;
    };
    for (const auto& step : old.orchestration->steps)
      if (const auto* same = now.orchestration->find_step(step.name)) {
        kinds(as_step(step), as_step(*same));
        if (step.kind != v1::COMPENSATION) before.push_back(step.name);
      }
    for (const auto& step : now.orchestration->steps)
      if (has(before, step.name)) after.push_back(step.name);
    if (before != after)
      warning(now.location, {now.name},
              now.name + " commands " + listed(after) + " and no longer " + listed(before) +
                  ": sagas in flight run their remaining steps in the new order",
              "make sure that each order they may have is right, or let them end first");
  }
  static std::string listed(const Names& names) {
    std::string text;
    for (const auto& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
  }

  /// What the step promised to messages on their way and to those who decide beside it.
  void promises(const contract::Step& old, const contract::Step& now) {
    const auto name = old.full_name();
    if (now.start == contract::Start::all_of && old.start != contract::Start::all_of && now.triggers.size() > 1)
      error(now.location, {name},
            name + " waits for all its events now: sagas in flight, which emit only one of them, hang",
            "give the step that joins a name of its own, and keep the old one until the last old saga has ended");
    if (old.start == contract::Start::all_of && now.start != contract::Start::all_of && old.triggers.size() > 1)
      error(
          now.location, {name}, name + " no longer waits for all its events: sagas in flight run it once for each",
          "give the step that does not join a name of its own, and keep the old one until the last old saga has ended");
    for (const auto& group : old.outcomes) {
      if (!group.exclusive || group.events.size() < 2) continue;
      for (const auto& other : now.outcomes)
        if (!other.exclusive && !other.events.empty() && has(group.events, other.events.front())) {
          error(now.location, {name, other.events.front()},
                name + " emitted one of several events before and emits " + other.events.front() +
                    " in any case now: branches that excluded each other both run",
                "give the new outcome a step of its own");
          break;
        }
    }
    if (old.null_safe && !now.null_safe)
      warning(now.location, {name}, name + " is no longer null_safe: it may still come before what it undoes",
              "keep it, or the timeout or cancel that implies it, until the last saga that may need it has ended");
    for (const auto& settled : old.settles)
      if (!has(now.settles, settled))
        warning(now.location, {name, settled},
                name + " no longer settles " + settled + ": where both run in one saga, both win",
                "keep it until the last saga in which both may run has ended");
  }

  /// What the step was for sagas that are before it or past it.
  void kinds(const contract::Step& old, const contract::Step& now) {
    if (old.kind == now.kind) return;
    const auto harmless = [](v1::StepKind kind) { return kind == v1::QUERY || kind == v1::OBSERVER; };
    const auto what =
        old.full_name() + " was " + v1::StepKind_Name(old.kind) + " and is " + v1::StepKind_Name(now.kind);
    if (harmless(old.kind) && harmless(now.kind))
      warning(now.location, {old.full_name()}, what + " now", "nothing to do if it changes nothing");
    else
      error(now.location, {old.full_name()},
            what + (old.kind == v1::PIVOT || now.kind == v1::PIVOT ? ": the pivot moves under sagas in flight"
                                                                   : ": sagas in flight rely on the old kind"),
            "drain the sagas that have yet to reach it first, or give the changed step a name of its own");
  }

  void times(const contract::Step& old, const contract::Step& now) {
    const auto name = old.full_name();
    if (old.timeout && now.timeout && now.timeout->after < old.timeout->after)
      warning(now.location, {name},
              name + " fires after " + duration_text(now.timeout->after) + " instead of " +
                  duration_text(old.timeout->after) + "; timers that are armed keep the old time",
              "nothing to do if both are long enough");
    if (old.bound && now.bound && now.bound->max < old.bound->max)
      warning(now.location, {name},
              name + " may run " + std::to_string(now.bound->max) + " times instead of " +
                  std::to_string(old.bound->max) + ": sagas that are beyond leave the loop at once",
              "nothing to do if the exit is right for them");
  }

  std::vector<Finding>& findings_;
};

}  // namespace

std::vector<Finding> flow_changes(const contract::Model& before, const contract::Model& after) {
  std::vector<Finding> findings;
  Changes changes(findings);
  changes.participants(before, after);
  changes.events(before, after);
  changes.sagas(before, after);
  return findings;
}

}  // namespace quadrille::evolution
