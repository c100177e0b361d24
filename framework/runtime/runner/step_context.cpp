#include "runtime/runner/step_context.hpp"

#include "core/sql_shape.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "runtime/steps/rounds.hpp"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <utility>

namespace quadrille::runtime {
namespace {

/// Another run gets the stored answer, and would commit without that change. The error comes from the database, so that
/// it is not taken for the provider's.
void refuse_change_within_call(StepRunner& runner) {
  if (!runner.calls().is_within_call()) return;
  runner.database().read([](Transaction&) {
    throw Error(Disposition::park,
                "the function of a call changes rows or resources, which a retry with its stored answer would leave "
                "out; return the answer, and make the change after step.call()",
                ReasonClass::contract);
  });
}

}  // namespace

StepContext::StepContext(const PlannedStep& step, StepRunner& runner)
    : part_(runner.context().part),
      step_(step),
      runner_(runner),
      key_(runner.context().cause.key),
      saga_id_(runner.context().cause.saga_id),
      now_(runner.context().now),
      scope_(runner.context().scope),
      round_(round_of(step, scope_)) {}

AlreadyRecorded StepContext::already_recorded() {
  nothing_new_ = true;
  runner_.note_nothing_new();
  return {};
}

bool StepContext::hold(std::string_view resource, std::int64_t amount) {
  if (step_.timers.empty())
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::string(resource) +
                    " but arms no timer step; declare one with timeout: { armed_by: \"" + step_.declared->name +
                    "\" } so that the hold has an end",
                ReasonClass::contract);
  if (amount <= 0)
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::to_string(amount) + " of " + std::string(resource) +
                    "; the amount must be more than 0",
                ReasonClass::contract);
  if (!is_text(resource))  // the store would refuse it too, or take it for another
    throw Error(Disposition::park, "step " + step_.declared->name + " holds " + to_text(resource) +
                                       ": the name of a resource is text in UTF-8, without a NUL");
  if (held_.contains(resource))  // for the store, the same amount would be a repetition that holds no more
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::string(resource) +
                    " twice; a saga has one hold on a resource: hold the sum at once",
                ReasonClass::technical);
  const auto result = use_resource(Use::place, resource, amount);
  const auto before = std::max<std::int64_t>(result, 0);
  bool holds = result == ResourceUse::placed;
  if (before > 0 && scope_.item_text().empty()) {
    holds = Quantities::repeats(resource, before, amount);
  } else if (before > 0) {  // two items of a fan-out need the same resource
    holds = amount <= std::numeric_limits<std::int64_t>::max() - before && resize_hold(resource, before + amount);
    if (!holds) resize_hold(resource, before);
  }
  if (holds) held_.emplace(resource);
  note({Use::place, std::string(resource), before, holds});
  return holds;
}

std::int64_t StepContext::use_resource(Use kind, std::string_view resource, std::int64_t amount) const {
  refuse_change_within_call(runner_);
  return database().change({kind, std::string(resource), kind == Use::add ? "" : saga_id_, amount,
                            kind == Use::place ? hold_expiry() : TimePoint{}});
}

TimePoint StepContext::hold_expiry() const {
  // A step that restores the hold of an earlier one may arm no timer. The participant's longest is late enough.
  std::chrono::milliseconds longest{0};
  const auto include = [&](const PlannedStep& step) {
    for (const auto& timer : step.timers) {
      const auto chosen = timers_.delays.find(timer.step);
      longest = std::max(longest, chosen == timers_.delays.end() ? timer.after : chosen->second);
    }
  };
  include(step_);
  if (step_.timers.empty())
    for (const auto& other : part_.declared().steps) include(part_.step(other.name));
  return now_ + longest;
}

bool StepContext::resize_hold(std::string_view resource, std::int64_t amount) const {
  use_resource(Use::release, resource);
  return amount == 0 || use_resource(Use::place, resource, amount) == ResourceUse::placed;
}

void StepContext::note(Change change) {
  if (!runner_.is_withdrawing()) changes_.push_back(std::move(change));
}

void StepContext::note_exchange() {
  if (runner_.is_withdrawing()) return;
  if (!changes_.empty()) changes_.back().is_exchange = true;
  runner_.changes().note_exchange();
}

void StepContext::on_undo(std::function<void()> undone) {
  if (!runner_.is_withdrawing() && !changes_.empty()) changes_.back().on_undo.push_back(std::move(undone));
}

void StepContext::undo(const Change& change) {
  if (!change.done) return;
  const auto& name = step_.declared->name;
  if (change.may_be_rolled_back)
    throw Error(Disposition::park,
                "step " + name + " refuses after a ROLLBACK that may have undone its change to " + change.resource +
                    "; call take() and give() before the first savepoint",
                ReasonClass::technical);
  if (change.kind == Use::settle) use_resource(Use::add, change.resource, change.amount);
  const bool is_undone = change.kind == Use::add ? use_resource(Use::add, change.resource, -change.amount) != 0
                                                 : resize_hold(change.resource, change.amount);
  if (!is_undone)
    throw Error(Disposition::park,
                "step " + name + " refuses, but has used up what it gave to " + change.resource +
                    "; use take() instead of add()",
                ReasonClass::technical);
  for (const auto& undone : change.on_undo) undone();
}

void StepContext::undo_resources() {
  if (runner_.is_withdrawing())
    throw Error(Disposition::park, "a withdrawal cannot call undo_changes(); change nothing until you know that it stays", ReasonClass::contract);
  for (const auto& change : changes_ | std::views::reverse) undo(change);
  changes_.clear();
  held_.clear();
  if (first_savepoint_ != SIZE_MAX) first_savepoint_ = 0;
  runner_.changes().clear();
}

void StepContext::undo_if_refused(const std::multiset<std::string>& events) {
  if (changes_.empty() || !(nothing_new_ || is_refusal(part_, *step_.declared, events))) return;
  // A step that only gives, such as a timeout that frees stock, does not exchange anything.
  const auto has_taken = [](const Change& one) { return one.is_exchange && one.done && one.amount < 0; };
  bool exchanges = std::ranges::any_of(changes_, has_taken);
  for (const auto& change : changes_ | std::views::reverse) {
    exchanges |= change.is_exchange && change.amount < 0;
    const bool is_open_hold = change.kind == Use::place && change.done && held_.erase(change.resource) > 0;
    if (is_open_hold || (change.is_exchange && exchanges)) undo(change);
  }
}

std::int64_t StepContext::end_hold(Use kind, std::string_view resource) {
  held_.erase(std::string(resource));  // it may be held again
  const auto amount = use_resource(kind, resource);
  note({kind, std::string(resource), amount, amount > 0});
  return amount;
}

std::int64_t StepContext::release(std::string_view resource) { return end_hold(Use::release, resource); }

std::int64_t StepContext::settle(std::string_view resource) { return end_hold(Use::settle, resource); }

bool StepContext::add(std::string_view resource, std::int64_t delta) {
  const bool done = use_resource(Use::add, resource, delta) != 0;
  note({Use::add, std::string(resource), delta, done});
  return done;
}

std::chrono::milliseconds StepContext::from_this_attempt(std::chrono::milliseconds delay) const {
  return detail::bounded_delay(delay) - std::chrono::floor<std::chrono::milliseconds>(now_ - now());
}

void StepContext::deadline(std::string_view timer_step, std::chrono::milliseconds after) {
  if (std::ranges::find(step_.timers, timer_step, &PlannedTimer::step) == step_.timers.end())
    throw Error(Disposition::park,
                "step " + step_.declared->name + " sets a deadline for '" + std::string(timer_step) +
                    "', which it does not arm in its contract",
                ReasonClass::contract);
  timers_.delays[std::string(timer_step)] = from_this_attempt(after);
  for (const auto& resource : held_) resize_hold(resource, use_resource(Use::release, resource));  // with that expiry
}

void StepContext::set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) {
  if (const auto* timer = part_.declared().find_step(timer_step); timer == nullptr || !timer->timeout)
    throw Error(Disposition::park,
                "step " + step_.declared->name + " moves or cancels '" + to_text(timer_step) +
                    "', which is not a timer step of " + part_.name(),
                ReasonClass::contract);
  if (timer_step == step_.declared->name)
    throw Error(
        Disposition::park,
        "timer step " + step_.declared->name + " cannot move or cancel itself; emit an event whose step arms it again",
        ReasonClass::contract);
  timers_.changes[std::string(timer_step)] = after ? std::optional(from_this_attempt(*after)) : std::nullopt;
}

std::vector<Step::Row> StepContext::sql(std::string_view statement, std::span<const std::string> parameters) {
  uses_sql_ = true;
  const auto encoded = part_.parameter_types().encoded(statement, parameters, database(), now_);
  std::vector<Row> rows;
  if (runner_.calls().is_within_call()) {  // the run must not start again in the middle of a call
    if (!shape_of(statement).only_reads()) refuse_change_within_call(runner_);
    database().read([&](Transaction& transaction) { rows = transaction.step_sql().query(statement, encoded, {}); });
    return rows;
  }
  rows = database().query(statement, encoded);
  if (statement == detail::undo_sql_statement) return rows;  // the store keeps the resources as they are
  if (const auto control = control_of(statement); control == SqlControl::begin || control == SqlControl::savepoint)
    first_savepoint_ = std::min(first_savepoint_, changes_.size());
  else if (control == SqlControl::rollback || control == SqlControl::rollback_to)
    for (auto i = first_savepoint_; i < changes_.size(); ++i)
      changes_[i].may_be_rolled_back = changes_[i].kind != Use::place;  // resizing a hold twice does no harm
  return rows;
}

void StepContext::write_sql(std::string_view statement, std::span<const std::string> parameters) {
  if (control_of(statement) != SqlControl::none) return static_cast<void>(sql(statement, parameters));
  refuse_change_within_call(runner_);
  uses_sql_ = true;
  database().execute(
      {std::string(statement), part_.parameter_types().encoded(statement, parameters, database(), now_)});
}

}  // namespace quadrille::runtime
