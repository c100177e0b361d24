#include "contract/orchestration.hpp"

#include "checker/rules.hpp"
#include "contract/later_results.hpp"
#include "contract/paths.hpp"
#include "contract/saga_data.hpp"

#include <algorithm>
#include <set>

namespace quadrille::checker {
namespace {

void add(const Context& context, const std::string& code, const contract::Location& place, std::string what,
         std::string repair, const std::string& participant, const std::string& step, Severity severity = Severity::error) {
  context.findings.push_back({code,
                              severity,
                              place,
                              participant + ": " + what,
                              std::move(repair),
                              {},
                              {participant + (step.empty() ? "" : "." + step)},
                              ""});
}

/// QDR135, QDR136, QDR137, QDR138
void laws(const Context& context, const contract::Participant& conductor) {
  for (const auto& law : contract::broken_laws(*conductor.orchestration, conductor.location))
    add(context, law.code, law.location, law.what, law.repair, conductor.name, law.step);
}

/// The step that takes the command, and the later steps of its participant that lead to a reply.
std::vector<const contract::Step*> handlers_of(const contract::Model& model, const contract::Step& taker,
                                               const std::vector<std::string>& replies) {
  const contract::Paths own(model, [&](const contract::Step& step) { return step.service == taker.service; });
  const auto replying = own.before(replies);
  auto steps = own.steps_after({contract::Paths::node_of(taker)});
  std::erase_if(steps, [&](const auto* step) { return step != &taker && !replying.contains(contract::Paths::node_of(*step)); });
  return steps;
}

/// QDR139: a wait needs time, and a compensation ends it.
void reply_after_a_wait(const Context& context, const contract::Participant& conductor, const contract::OrchestratedStep& step, const contract::Step& waiting) {
  const auto warn = [&](const contract::Location& place, const std::string& what, const std::string& repair) {
    add(context, "QDR139", place, what, repair, conductor.name, step.name, Severity::warning);
  };
  if (waiting.start == contract::Start::command && step.timeout == contract::usual_timeout && (step.kind == v1::QUERY || step.kind == v1::COMPENSATABLE))
    warn(step.location, step.name + " waits only one minute for the command " + waiting.full_name(), "add timeout: { after: { seconds: 3600 } } to " + step.name + ", or another time");
  const auto* undo = conductor.orchestration->find_step(step.compensated_by);
  for (const auto& other : context.graph.model().find_participant(step.participant)->steps)
    if (undo != nullptr && waiting.finishes.empty() && std::ranges::count(other.triggers, undo->command) > 0 && !other.is_rival_of(waiting))
      warn(other.location, waiting.full_name() + " still waits after " + other.name + " has cancelled its step", "add settles: \"" + waiting.name + "\" to " + other.name);
}

/// QDR139: a query has no compensation, so its participant does not learn that the orchestrator has given up.
void wait_that_never_closes(const Context& context, const contract::Participant& conductor,
                            const contract::OrchestratedStep& step, const contract::Step& taker,
                            const contract::Step& waiting) {
  const auto closes = [&](const contract::Step& other) {
    const bool ends_in_time = other.timeout ? other.timeout->after <= step.timeout : !other.triggers.empty();
    return std::ranges::count(other.stops, waiting.name) > 0 ||
           (other.is_rival_of(waiting) && other.kind != v1::OBSERVER && ends_in_time);
  };
  // The participant then knows the timeout, and refuses a later command by itself.
  const auto is_awaited = [&](const std::string& name) { return std::ranges::count(taker.emits(), name) > 0; };
  const auto replies = waiting.emits();
  const bool knows_limit = waiting.location.file == conductor.location.file &&
                           std::ranges::all_of(waiting.continues, is_awaited) &&
                           std::ranges::find_first_of(replies, step.ok) != replies.end();
  if (step.kind != v1::QUERY || (knows_limit && conductor.orchestration->cancel.empty()) ||
      std::ranges::any_of(context.graph.model().find_participant(step.participant)->steps, closes))
    return;
  add(context, "QDR139", waiting.location,
      waiting.full_name() + " is still accepted after the saga has been cancelled during " + step.name,
      "give " + step.name + " and " + taker.full_name() +
          " a compensated_by in place of their kind, and add settles: \"" + waiting.name +
          "\" to the compensation of " + taker.name,
      conductor.name, step.name, Severity::warning);
}

/// QDR139: the saga would go on after a refusal that lacks its mark.
void unmarked_refusal(const Context& context, const contract::Participant& conductor, const contract::OrchestratedStep& step) {
  if (step.ok.size() < 2 || !step.no.empty() || step.kind == v1::RETRIABLE || step.kind == v1::COMPENSATION) return;
  for (const auto& reply : step.ok)
    for (const auto* ending : {"Declined", "Denied", "Failed", "Refused", "Rejected"})
      if (const auto& event = context.graph.model().events.at(reply); reply.ends_with(ending))
        add(context, "QDR139", event.location, "the saga goes on after " + event.short_name + " as after a success",
            "if it is a refusal, add `option (quadrille.v1.event).failure = true;` to " + event.short_name, conductor.name, step.name, Severity::warning);
}

/// QDR139: the participant takes the command, for what the saga takes it, and with the answers that it waits for.
void answered_otherwise(const Context& context, const contract::Participant& conductor,
                        const contract::OrchestratedStep& step) {
  const auto* commanded = context.graph.model().find_participant(step.participant);
  if (commanded == nullptr)
    return add(context, "QDR139", step.location,
               step.name + " commands " + step.participant + ", and there is no participant of that name",
               "name in command_to the participant that takes " + step.command, conductor.name, step.name);
  const auto taker = std::ranges::find_if(commanded->steps, [&](const contract::Step& other) {
    return std::ranges::find(other.triggers, step.command) != other.triggers.end();
  });
  if (taker == commanded->steps.end())
    return add(context, "QDR139", step.location,
               step.participant + " is commanded by " + step.name + " and has no step that takes " + step.command,
               "add one to " + commanded->service, conductor.name, step.name);
  auto replies = step.ok;
  replies.insert(replies.end(), step.no.begin(), step.no.end());
  const auto replying = handlers_of(context.graph.model(), *taker, replies);
  const auto is_own = [&](const std::string& reply) { return std::ranges::count(taker->emits(), reply) > 0; };
  const auto handlers = std::ranges::all_of(replies, is_own) ? std::vector{&*taker} : replying;
  const bool has_kind = std::ranges::count(handlers, step.kind, &contract::Step::kind) > 0;
  const bool follows_pivot = std::ranges::any_of(conductor.orchestration->steps, [&](const auto& other) { return other.kind == v1::PIVOT && &other < &step; });
  if (handlers.size() > 1 && follows_pivot && !step.no.empty())
    add(context, "QDR139", step.location, step.name + " can be refused after a wait, but comes after the pivot", "move it before the pivot, or remove its failure", conductor.name, step.name);
  std::set<std::string> emitted;
  for (const auto* handler : handlers) {
    if (handler->kind != step.kind && (!has_kind || handler->kind != v1::QUERY))
      return add(context, "QDR139", step.location,
                 step.name + " is " + v1::StepKind_Name(step.kind) + " here and " + v1::StepKind_Name(handler->kind) + " at " + handler->full_name(),
                 (step.kind == v1::COMPENSATABLE ? "set compensated_by" : "set kind: " + v1::StepKind_Name(step.kind)) + " on " + handler->name + ", or change " + step.name + ": the kind determines how a failure is handled", conductor.name, step.name);
    for (auto& event : handler->emits()) emitted.insert(std::move(event));
  }
  for (const auto* waiting : replying) {
    if (waiting->continues.empty() || waiting->finishes == taker->name) continue;
    reply_after_a_wait(context, conductor, step, *waiting);
    if (waiting->start == contract::Start::command && waiting->finishes.empty() && !follows_pivot)
      wait_that_never_closes(context, conductor, step, *taker, *waiting);
  }
  if (const auto* finisher = contract::finisher_of(*commanded, *taker)) reply_after_a_wait(context, conductor, step, *finisher);
  for (const auto& reply : replies)
    if (emitted.erase(reply) == 0)
      add(context, "QDR139", step.location, step.name + " waits for " + reply + ", which " + taker->full_name() + " never emits",
          "let the rpc return what the step of " + step.participant + " returns", conductor.name, step.name);
  for (const auto& name : emitted)
    if (const auto& event = context.graph.model().events.at(name); event.failure && context.graph.next(context.graph.event_node(name)).empty())
      add(context, "QDR139", step.location, step.name + " does not take " + event.short_name + " as a reply, and would wait for its timeout",
          "add or_fails: \"" + event.short_name + "\" to " + step.name, conductor.name, step.name, Severity::warning);
  unmarked_refusal(context, conductor, step);
}

}  // namespace

void check_orchestration(const Context& context) {
  for (const auto& participant : context.graph.model().participants) {
    if (!participant.orchestration) continue;
    laws(context, participant);
    for (const auto& step : participant.orchestration->steps) answered_otherwise(context, participant, step);
  }
}

void check_saga_data(const Context& context, const google::protobuf::DescriptorPool& types) {
  for (const auto& participant : context.graph.model().participants) {
    const auto* service = types.FindServiceByName(participant.service);
    if (!participant.orchestration || service == nullptr) continue;
    for (auto& [field, fault, functions, expects_code] : contract::data_hazards(*service, *participant.orchestration)) {
      // The model names files as the caller does.
      if (const auto& path = participant.location.file; path.ends_with(service->file()->name()))
        fault.location.file.insert(0, path, 0, path.size() - service->file()->name().size());
      const auto severity = expects_code ? Severity::note : Severity::warning;
      context.findings.push_back({"QDR185", severity, fault.location, fault.what, fault.repair, {}, {field}, ""});
    }
  }
}

}  // namespace quadrille::checker
