#include "unit/checker/edits.hpp"

#include "checker/check.hpp"

#include <functional>
#include <random>
#include <utility>

namespace quadrille::single_edits {
namespace {

using contract::Start;

/// What an edit may change. `sibling` belongs to the step's participant.
struct Site {
  contract::Model& model;
  contract::Participant& owner;
  contract::Step& step;
  contract::Step& sibling;
  contract::EventType& event;
};

struct Edit {
  std::string name;
  std::function<bool(const Site&)> apply;  ///< false if it does not fit the site
};

template <class Value, class Other>
bool change(Value& value, const Other& to) {
  return std::exchange(value, to) != to;
}

template <class List>
bool clear(List& list) {
  return !std::exchange(list, {}).empty();
}

bool flip(bool& flag) { return change(flag, !flag); }

bool add(std::vector<std::string>& list, const std::string& name) {
  if (std::ranges::count(list, name) > 0) return false;
  list.push_back(name);
  return true;
}

bool emits(const Site& at) { return std::ranges::count(at.step.emits(), at.event.name) > 0; }

bool hear(const Site& at, Start start) {
  if (at.step.triggers.empty() || !add(at.step.triggers, at.event.name)) return false;
  at.step.trigger_fields.emplace_back("extra");
  at.step.start = start;
  return true;
}

bool give_role(const Site& at, const std::string& saga, v1::SagaRole::Role kind) {
  if (at.event.has_role(kind)) return false;
  auto& role = at.event.roles.emplace_back();
  role.set_saga(saga);
  role.set_role(kind);
  return true;
}

bool say(const Site& at, bool instead) {
  if (emits(at) || at.event.context != at.owner.name || at.step.outcomes.empty()) return false;
  auto& group = instead ? at.step.outcomes.front() : at.step.outcomes.emplace_back();
  group.exclusive = instead;
  group.fields.emplace_back("extra");
  return add(group.events, at.event.name);
}

/// A step that hears the events and emits a new public one. It leaves most sagas free of errors, which some rules need.
contract::Step& add_branch(const Site& at, v1::StepKind kind, const std::vector<std::string>& triggers) {
  auto event = at.model.events.at(triggers.front());
  event.short_name = "Noted" + std::to_string(at.owner.steps.size());
  event.name = at.owner.package + "." + event.short_name;
  event.context = at.owner.name;
  event.roles.clear();
  event.command_to.clear();
  event.failure = false;
  event.is_public = true;
  at.model.events[event.name] = event;
  return at.owner.steps.emplace_back(contract::Step{.name = "On" + event.short_name,
                                                    .participant = at.owner.name,
                                                    .service = at.owner.service,
                                                    .kind = kind,
                                                    .start = triggers.size() > 1 ? Start::all_of : Start::event,
                                                    .triggers = triggers,
                                                    .trigger_fields = triggers,
                                                    .outcomes = {{.fields = {""}, .events = {event.name}}},
                                                    .location = {"new", 1, 1}});
}

/// The step waits for a new branch too. With `twice`, that branch has a join of its own.
bool join_a_branch(const Site& at, bool twice) {
  if (at.step.start != Start::event) return false;
  const auto place = static_cast<std::size_t>(&at.step - at.owner.steps.data());
  const auto trigger = at.step.triggers.front();
  auto last = add_branch(at, v1::QUERY, {trigger}).emits().front();
  if (twice) last = add_branch(at, v1::QUERY, {trigger, last}).emits().front();
  auto& step = at.owner.steps[place];
  step.start = Start::all_of;
  step.trigger_fields.emplace_back("extra");
  return add(step.triggers, last);
}

/// A command that ends the saga, either from outside its flow or while it waits after the event.
bool add_cancellation(const Site& at, bool waits) {
  const auto end = std::ranges::find_if(at.model.events, [&](const auto& entry) {
    return entry.second.context == at.owner.name && entry.second.has_role(v1::SagaRole::END_UNDONE);
  });
  if (end == at.model.events.end() || at.event.context != at.owner.name || at.event.is_end()) return false;
  auto& step = at.owner.steps.emplace_back(contract::Step{.name = "Abandon",
                                                          .participant = at.owner.name,
                                                          .service = at.owner.service,
                                                          .kind = v1::RETRIABLE,
                                                          .start = Start::command,
                                                          .outcomes = {{.fields = {""}, .events = {end->first}}},
                                                          .location = {"new", 1, 1}});
  return !waits || add(step.continues, at.event.name);
}

bool lead_into_another_saga(const Site& at) {
  auto last = at.event.name;
  for (const auto kind : {v1::SagaRole::START, v1::SagaRole::END_DONE}) {
    last = add_branch(at, v1::RETRIABLE, {last}).emits().front();
    auto& role = at.model.events.at(last).roles.emplace_back();
    role.set_saga("second");
    role.set_role(kind);
  }
  at.model.sagas.push_back({"second", std::chrono::hours(1), {}});
  return true;
}

/// A new event takes the place of this one in all steps.
bool rename_event(const Site& at, bool deprecate, bool flip_failure) {
  if (at.owner.orchestration || !at.event.command_to.empty() || !emits(at)) return false;
  auto event = at.event;
  event.name += "2";
  event.short_name += "2";
  event.failure ^= flip_failure;
  at.event.deprecated = deprecate;
  at.event.roles.clear();
  for (auto& participant : at.model.participants)
    for (auto& step : participant.steps) {
      for (auto* list : {&step.triggers, &step.continues, &step.gathers})
        std::ranges::replace(*list, at.event.name, event.name);
      for (auto& group : step.outcomes) std::ranges::replace(group.events, at.event.name, event.name);
    }
  return at.model.events.emplace(event.name, event).second;
}

std::vector<Edit> all_edits() {
  using namespace std::chrono_literals;
  using At = const Site&;
  std::vector<Edit> edits{
      {"hears instead",
       [](At at) { return at.step.start == Start::event && change(at.step.triggers[0], at.event.name); }},
      {"side effect", [](At at) { return !add_branch(at, v1::RETRIABLE, {at.event.name}).name.empty(); }},
      {"observer", [](At at) { return !add_branch(at, v1::OBSERVER, {at.event.name}).name.empty(); }},
      {"rival",
       [](At at) {
         const auto name = at.step.name;
         return add(add_branch(at, v1::RETRIABLE, {at.event.name}).settles, name);
       }},
      {"side join",
       [](At at) {
         return at.step.start == Start::event && at.step.triggers[0] != at.event.name &&
                !add_branch(at, v1::RETRIABLE, {at.step.triggers[0], at.event.name}).name.empty();
       }},
      {"one join", [](At at) { return join_a_branch(at, false); }},
      {"two joins", [](At at) { return join_a_branch(at, true); }},
      {"cancellation", [](At at) { return add_cancellation(at, false); }},
      {"awaited cancellation", [](At at) { return add_cancellation(at, true); }},
      {"leads into another saga", lead_into_another_saga},
      {"from the beginning", [](At at) { return flip(at.owner.from_beginning); }},
      {"replaced", [](At at) { return rename_event(at, true, false); }},
      {"replaced by its opposite", [](At at) { return rename_event(at, true, true); }},
      {"renamed", [](At at) { return rename_event(at, false, false); }},
      {"no deadline", [](At at) { return !at.model.sagas.empty() && change(at.model.sagas[0].deadline, 0s); }},
      {"command key", [](At at) { return !at.step.continues.empty() && change(at.step.input_key, "other"); }},
      {"hears also", [](At at) { return hear(at, Start::any_of); }},
      {"joins", [](At at) { return hear(at, Start::all_of); }},
      {"all for any",
       [](At at) {
         return at.step.triggers.size() > 1 &&
                change(at.step.start, at.step.start == Start::all_of ? Start::any_of : Start::all_of);
       }},
      {"hears less",
       [](At at) {
         if (at.step.triggers.size() < 2 || !at.step.gathers.empty()) return false;
         at.step.trigger_fields.pop_back();
         return std::erase(at.step.triggers, at.event.name) == 1;
       }},
      {"becomes a command",
       [](At at) {
         return !at.step.is_commanded && at.step.start == Start::event && clear(at.step.triggers) &&
                clear(at.step.trigger_fields) && change(at.step.start, Start::command);
       }},
      {"becomes a timer",
       [](At at) {
         at.step.timeout = {at.sibling.name, 10min};
         return &at.step != &at.sibling && at.step.start == Start::event && clear(at.step.triggers) &&
                clear(at.step.trigger_fields) && change(at.step.start, Start::timer);
       }},
      {"says also", [](At at) { return say(at, false); }},
      {"says instead", [](At at) { return say(at, true); }},
      {"says less",
       [](At at) {
         if (at.step.outcomes.empty() || at.step.outcomes[0].events.size() < 2 || at.step.bound) return false;
         at.step.outcomes[0].fields.pop_back();
         return at.step.is_result(at.event.name) && std::erase(at.step.outcomes[0].events, at.event.name) == 1;
       }},
      {"may say nothing", [](At at) { return !at.step.outcomes.empty() && flip(at.step.outcomes[0].may_be_nothing); }},
      {"fans out",
       [](At at) {
         return at.step.emits().size() == 1 && !at.step.outcomes[0].events.empty() &&
                flip(at.step.outcomes[0].repeated);
       }},
      {"loses its compensation", [](At at) { return clear(at.step.compensated_by); }},
      {"compensated by",
       [](At at) {
         return at.step.kind == v1::COMPENSATABLE && at.sibling.kind == v1::COMPENSATION &&
                change(at.step.compensated_by, at.sibling.name);
       }},
      {"null_safe", [](At at) { return at.step.kind == v1::COMPENSATION && flip(at.step.null_safe); }},
      {"settles", [](At at) { return &at.step != &at.sibling && add(at.step.settles, at.sibling.name); }},
      {"settles nothing", [](At at) { return clear(at.step.settles); }},
      {"expires early", [](At at) { return at.step.timeout && change(at.step.timeout->after, 1s); }},
      {"expires late", [](At at) { return at.step.timeout && change(at.step.timeout->after, 9000h); }},
      {"armed by", [](At at) { return at.step.timeout && change(at.step.timeout->armed_by, at.sibling.name); }},
      {"unbounded", [](At at) { return std::exchange(at.step.bound, std::nullopt).has_value(); }},
      {"many rounds", [](At at) { return at.step.bound && change(at.step.bound->max, 70U); }},
      {"continues",
       [](At at) {
         return at.step.start == Start::command && at.event.context == at.owner.name &&
                add(at.step.continues, at.event.name);
       }},
      {"continues nothing", [](At at) { return clear(at.step.continues); }},
      {"leaves open", [](At at) { return emits(at) && add(at.step.open_events, at.event.short_name); }},
      {"key",
       [](At at) {
         return at.step.triggers == std::vector{at.event.name} && !at.event.fields.empty() &&
                change(at.step.key, at.event.fields.back().name);
       }},
      {"holds", [](At at) { return clear(at.step.holds) || add(at.step.holds, "lock"); }},
      {"releases nothing", [](At at) { return clear(at.step.releases); }},
      {"passes on", [](At at) { return change(at.step.passes_on, false); }},
      {"perpetual", [](At at) { return flip(at.step.perpetual); }},
      {"new instance", [](At at) { return flip(at.step.new_instance); }},
      {"external", [](At at) { return !at.owner.orchestration && flip(at.owner.external); }},
      {"short code", [](At at) { return flip(at.owner.short_code); }},
      {"failure", [](At at) { return flip(at.event.failure); }},
      {"public", [](At at) { return flip(at.event.is_public); }},
      {"shared", [](At at) { return flip(at.event.shared); }},
      {"deprecated", [](At at) { return flip(at.event.deprecated); }},
      {"aggregate", [](At at) { return change(at.event.aggregate, "other"); }},
      {"event key",
       [](At at) { return !at.event.fields.empty() && change(at.event.key_field, at.event.fields.back().name); }},
      {"no role", [](At at) { return clear(at.event.roles); }},
      {"second saga", [](At at) { return give_role(at, "second", v1::SagaRole::START); }},
      {"short deadline", [](At at) { return !at.model.sagas.empty() && change(at.model.sagas[0].deadline, 2s); }}};
  for (const auto kind : {v1::COMPENSATABLE, v1::PIVOT, v1::RETRIABLE, v1::COMPENSATION, v1::QUERY, v1::OBSERVER})
    edits.push_back({v1::StepKind_Name(kind), [kind](At at) {
                       at.step.compensated_by.clear();
                       return change(at.step.kind, kind);
                     }});
  for (const auto kind :
       {v1::SagaRole::START, v1::SagaRole::END_DONE, v1::SagaRole::END_UNDONE, v1::SagaRole::END_STUCK})
    edits.push_back({v1::SagaRole::Role_Name(kind),
                     [kind](At at) { return !at.model.sagas.empty() && give_role(at, at.model.sagas[0].name, kind); }});
  return edits;
}

bool add_timer(const Site& at, v1::StepKind kind) {
  const contract::Timeout timeout{at.step.name, std::chrono::minutes(10)};
  const auto rival = at.sibling.name;
  auto& timer = add_branch(at, kind, {at.event.name});
  timer.start = Start::timer;
  timer.timeout = timeout;
  return clear(timer.triggers) && clear(timer.trigger_fields) && add(timer.settles, rival);
}

/// A command outside all sagas triggers the step too, or arms it if it is a timer.
bool add_outside_cause(const Site& at) {
  if (at.step.start == Start::command) return false;
  const auto place = static_cast<std::size_t>(&at.step - at.owner.steps.data());
  auto& command = add_branch(at, v1::RETRIABLE, {at.event.name});
  command.start = Start::command;
  command.triggers = command.trigger_fields = {};
  auto& step = at.owner.steps[place];
  if (step.timeout) return change(step.timeout->armed_by, command.name);
  if (step.start == Start::event) step.start = Start::any_of;
  step.trigger_fields.emplace_back("extra");
  return add(step.triggers, command.emits().front());
}

/// Changes the orchestrator's declaration of one step. The place of the site's step chooses that one.
Edit conducted(const std::string& name, const std::function<bool(contract::OrchestratedStep&)>& apply) {
  return {"conducted " + name, [apply](const Site& at) {
            if (!at.owner.orchestration) return false;
            auto& steps = at.owner.orchestration->steps;
            return apply(steps[static_cast<std::size_t>(&at.step - at.owner.steps.data()) % steps.size()]);
          }};
}

/// Edits that mostly matter together with others.
std::vector<Edit> further_edits() {
  using namespace std::chrono_literals;
  using At = const Site&;
  return {
      {"stops", [](At at) { return !at.sibling.continues.empty() && add(at.step.stops, at.sibling.name); }},
      {"stops nothing", [](At at) { return clear(at.step.stops); }},
      {"new timer", [](At at) { return add_timer(at, v1::RETRIABLE); }},
      {"new reminder", [](At at) { return add_timer(at, v1::OBSERVER); }},
      {"outside cause", add_outside_cause},
      {"new compensation",
       [](At at) {
         at.step.kind = v1::COMPENSATABLE;
         at.step.compensated_by = "OnNoted" + std::to_string(at.owner.steps.size());
         return flip(add_branch(at, v1::COMPENSATION, {at.event.name}).null_safe);
       }},
      {"shares a compensation",
       [](At at) {
         at.step.kind = at.step.kind == v1::COMPENSATION ? v1::COMPENSATION : v1::COMPENSATABLE;
         return at.step.kind == v1::COMPENSATABLE && !at.sibling.compensated_by.empty() &&
                change(at.step.compensated_by, at.sibling.compensated_by);
       }},
      {"compensation settles",
       [](At at) {
         return at.step.kind == v1::COMPENSATION && &at.step != &at.sibling && add(at.step.settles, at.sibling.name);
       }},
      {"compensation's key",
       [](At at) {
         return at.step.kind == v1::COMPENSATION && std::ranges::count(at.step.triggers, at.event.name) > 0 &&
                !at.event.fields.empty() && change(at.step.key, at.event.fields.back().name);
       }},
      {"inferred key", [](At at) { return !at.step.key.empty() && flip(at.step.key_is_inferred); }},
      {"bounded", [](At at) { return !std::exchange(at.step.bound, contract::Bound{"new", 3, "", {}}); }},
      {"gathers", [](At at) { return at.step.start == Start::all_of && change(at.step.gathers, at.step.triggers); }},
      {"sets a value", [](At at) { return change(at.step.write, v1::ABSOLUTE); }},
      {"needs", [](At at) { return !at.event.fields.empty() && add(at.step.needs, at.event.fields.back().name); }},
      {"releases", [](At at) { return add(at.sibling.holds, "seat") && add(at.step.releases, "seat"); }},
      {"slow", [](At at) { return change(at.step.objective, 2h); }},
      {"idempotency key", [](At at) { return clear(at.step.idempotency_key); }},
      {"personal",
       [](At at) { return !at.event.fields.empty() && add(at.event.personal_fields, at.event.fields[0].name); }},
      conducted("pivot", [](auto& step) { return step.kind != v1::COMPENSATION && change(step.kind, v1::PIVOT); }),
      conducted("query", [](auto& step) { return step.kind != v1::COMPENSATION && change(step.kind, v1::QUERY); }),
      conducted("timeout", [](auto& step) { return change(step.timeout, step.timeout == 1min ? 60min : 1min); }),
      conducted("for good", [](auto& step) { return clear(step.compensated_by); }),
      conducted("without a refusal",
                [](auto& step) { return !step.no.empty() && add(step.ok, step.no.front()) && clear(step.no); }),
      {"conducted together", [](At at) {
         if (!at.owner.orchestration) return false;
         for (auto& step : at.owner.orchestration->steps) step.group = step.kind == v1::COMPENSATION ? "" : "all";
         return true;
       }}};
}

const std::vector<Edit>& edit_list() {
  static const auto list = [] {
    auto edits = all_edits();
    for (const auto& edit : further_edits()) edits.push_back(edit);
    return edits;
  }();
  return list;
}

/// Applies the edit at a random site that it fits, and returns that site's participant. Empty if it has found none.
std::string apply_somewhere(const Edit& edit, contract::Model& model, std::mt19937& random) {
  const auto any = [&](auto& list) -> auto& {
    return *std::next(list.begin(), static_cast<long>(random() % list.size()));
  };
  for (int attempt = 0; attempt < 30 && !model.events.empty(); ++attempt) {
    auto& owner = any(model.participants);
    if (owner.steps.empty()) continue;
    const Site site{model, owner, any(owner.steps), any(owner.steps), any(model.events).second};
    auto before = site.step;
    if (edit.apply(site)) return owner.name;
    site.step = std::move(before);
  }
  return "";
}

}  // namespace

bool Variant::apply(unsigned seed) {
  std::mt19937 random(seed);
  const auto& edit = edit_list()[seed % edit_list().size()];
  if (std::ranges::count(edits, edit.name) > 0) return false;
  edits.push_back(edit.name);
  path += (path.empty() ? "" : ".") + std::to_string(seed);
  participant = apply_somewhere(edit, model, random);
  return !participant.empty();
}

unsigned seed_of(const std::string& edit, unsigned site) {
  const auto& list = edit_list();
  const auto found = std::ranges::find(list, edit, &Edit::name);
  if (found == list.end()) throw std::invalid_argument("there is no edit " + edit);
  return static_cast<unsigned>(found - list.begin()) + (site * static_cast<unsigned>(list.size()));
}

std::vector<checker::Finding> findings_of(const contract::Model& model) {
  const checker::Graph graph(model);
  return checker::check(graph, checker::sagas(graph));
}

const std::map<std::string, const corpus::Design*>& small_designs() {
  static const auto designs = [] {
    std::map<std::string, const corpus::Design*> small;
    for (const auto* list : {&corpus::programs(), &corpus::faulty_examples()})
      for (const auto& design : *list)
        if (design.model.events.size() <= 60) small[design.name] = &design;
    return small;
  }();
  return designs;
}

}  // namespace quadrille::single_edits
