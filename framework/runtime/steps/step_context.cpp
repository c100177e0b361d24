#include "runtime/steps/step_context.hpp"

#include "core/utf8.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quadrille::runtime {

StepContext::StepContext(const PlannedStep& step, StepDatabase& database, std::string key, std::string saga_id,
                         TimePoint now)
    : step_(step), database_(database), key_(std::move(key)), saga_id_(std::move(saga_id)), now_(now) {}

std::string StepContext::idempotency_key() const {
  database_.before_outside_call();
  return saga_id_ + ":" + step_.declared->name + ":" + (step_.is_compensation() ? "undo" : "do");
}

AlreadyRecorded StepContext::already_recorded() {
  nothing_new_ = true;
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
                    "; an amount is more than 0",
                ReasonClass::contract);
  if (!is_text(resource))  // the store would refuse it too, or take it for another
    throw Error(Disposition::park, "step " + step_.declared->name + " holds " + to_text(resource) +
                                       ": the name of a resource is text in UTF-8, without a NUL");
  const auto longest = std::ranges::max(step_.timers, {}, &PlannedTimer::after).after;
  if (held_.contains(resource))  // for the store, the same amount would be a repetition that holds no more
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::string(resource) +
                    " twice; a saga has one hold on a resource: hold the sum at once",
                ReasonClass::technical);
  const bool holds = database_.query([&](Transaction& transaction) {
    return transaction.quantities().hold(resource, saga_id_, amount, now_ + longest);
  });
  if (holds) held_.emplace(resource);
  return holds;
}

void StepContext::forget(std::string_view resource) {
  if (const auto held = held_.find(resource); held != held_.end()) held_.erase(held);
}

std::int64_t StepContext::release(std::string_view resource) {
  forget(resource);
  return database_.query(
      [&](Transaction& transaction) { return transaction.quantities().release(resource, saga_id_); });
}

std::int64_t StepContext::settle(std::string_view resource) {
  forget(resource);
  return database_.query([&](Transaction& transaction) { return transaction.quantities().settle(resource, saga_id_); });
}

bool StepContext::add(std::string_view resource, std::int64_t delta) {
  return database_.query([&](Transaction& transaction) { return transaction.quantities().add(resource, delta); });
}

void StepContext::deadline(std::string_view timer_step, std::chrono::milliseconds after) {
  if (std::ranges::find(step_.timers, timer_step, &PlannedTimer::step) == step_.timers.end())
    throw Error(Disposition::park,
                "step " + step_.declared->name + " sets a deadline for '" + std::string(timer_step) +
                    "', which it does not arm in its contract",
                ReasonClass::contract);
  chosen_times_[std::string(timer_step)] = after;
}

std::vector<Step::Row> StepContext::sql(std::string_view statement, std::span<const std::string> parameters) {
  return database_.query([&](Transaction& transaction) { return transaction.sql(statement, parameters); });
}

}  // namespace quadrille::runtime
