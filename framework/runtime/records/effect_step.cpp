#include "runtime/records/effect_step.hpp"

#include "contract/arming.hpp"
#include "runtime/runner/step_runner.hpp"

namespace quadrille::runtime {
namespace {

EffectStep::Effect make_effect(const char* function, std::initializer_list<std::string_view> arguments) {
  EffectStep::Effect effect;
  effect.set_function(function);
  for (const auto argument : arguments) effect.add_argument(std::string(argument));
  return effect;
}

EffectStep::Effect statement_effect(std::string_view statement, std::span<const std::string> parameters) {
  auto effect = make_effect("sql", {statement});
  for (const auto& parameter : parameters) effect.add_argument(std::string(sql_detail::unmarked(parameter)));
  return effect;
}

void store_rows(std::vector<Step::Row> rows, EffectStep::Effect& effect) {
  for (auto& row : rows) {
    auto& stored = *effect.add_row();
    for (auto& value : row) {
      auto& cell = *stored.add_cell();
      if (value) cell.set_value(std::move(*value));
    }
  }
}

std::vector<Step::Row> take_rows(EffectStep::Effect& effect) {
  std::vector<Step::Row> rows;
  for (auto& stored : *effect.mutable_row()) {
    auto& row = rows.emplace_back();
    for (auto& cell : *stored.mutable_cell())
      row.push_back(cell.has_value() ? std::optional(std::move(*cell.mutable_value())) : std::nullopt);
  }
  return rows;
}

/// The body is stored once, in the answer. A response whose body is not there cannot be judged again.
void store_response(const detail::OutsideCall& call, EffectStep::Effect& effect) {
  if (!call.response || !effect.answer().ends_with(call.response->body)) return;
  auto& stored = *effect.mutable_response();
  stored.set_status(call.response->status);
  stored.mutable_header()->Assign(call.response->headers.begin(), call.response->headers.end());
  stored.set_body_bytes(static_cast<std::uint32_t>(call.response->body.size()));
  stored.set_is_resend(call.response->is_resend);
  stored.set_had_judge(call.has_judge);
  stored.set_meaning(call.response->meaning);
}

}  // namespace

detail::CallResponse response_in(const control::v1::Effect& effect) {
  const auto& stored = effect.response();
  const auto size = effect.answer().size();
  return {stored.status(),
          effect.answer().substr(size - std::min<std::size_t>(size, stored.body_bytes())),
          {stored.header().begin(), stored.header().end()},
          stored.is_resend()};
}

void EffectStep::perform_change(Effect& effect, const std::function<void()>& execute) const {
  auto& runner = static_cast<StepRunner&>(step_runner());
  const auto earlier_changes = runner.changes().size();
  perform(effect, execute);
  if (!runner.is_withdrawing()) runner.changes().note(effect, earlier_changes);
}

std::int64_t EffectStep::perform_numeric(Effect effect, const std::function<std::int64_t()>& execute) const {
  perform_change(effect, [&] { effect.set_number(execute()); });
  return effect.number();
}

void EffectStep::run_call(detail::OutsideCall& call) const {
  auto effect = make_effect("outside", {call.request});
  // A rerun fills `effect` from the recording, without the function below. Only a real call can lack its answer, as
  // one that was too large to store does.
  bool answered = true;
  perform(effect, [&] {
    try {
      runtime_of(inner_).run_call(call);
    } catch (...) {
      effect.set_answer(call.answer.value_or(""));
      store_response(call, effect);
      throw;
    }
    answered = call.answer.has_value();
    if (answered) effect.set_answer(std::move(*call.answer));
    store_response(call, effect);
  });
  if (answered) call.answer = std::move(*effect.mutable_answer());
}

bool EffectStep::hold(std::string_view resource, std::int64_t amount) {
  return perform_numeric(make_effect("hold", {resource, std::to_string(amount)}),
                         [&] { return inner_.hold(resource, amount); }) != 0;
}

std::int64_t EffectStep::release(std::string_view resource) {
  return perform_numeric(make_effect("release", {resource}), [&] { return inner_.release(resource); });
}

std::int64_t EffectStep::settle(std::string_view resource) {
  return perform_numeric(make_effect("settle", {resource}), [&] { return inner_.settle(resource); });
}

bool EffectStep::add(std::string_view resource, std::int64_t delta) {
  return perform_numeric(make_effect("add", {resource, std::to_string(delta)}),
                         [&] { return inner_.add(resource, delta); }) != 0;
}

void EffectStep::deadline(std::string_view timer_step, std::chrono::milliseconds after) {
  auto effect = make_effect("deadline", {timer_step, std::to_string(after.count()) + " ms"});
  perform(effect, [&] { inner_.deadline(timer_step, after); });
}

void EffectStep::set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) {
  auto effect = after ? make_effect("move_timer", {timer_step, std::to_string(after->count()) + " ms"})
                      : make_effect("cancel_timer", {timer_step});
  perform(effect, [&] { runtime_of(inner_).set_timer(timer_step, after); });
}

std::vector<Step::Row> EffectStep::sql(std::string_view statement, std::span<const std::string> parameters) {
  auto effect = statement_effect(statement, parameters);
  perform_change(effect, [&] { store_rows(inner_.sql(statement, parameters), effect); });
  return take_rows(effect);
}

void EffectStep::write_sql(std::string_view statement, std::span<const std::string> parameters) {
  auto effect = statement_effect(statement, parameters);
  try {
    perform_change(effect, [&] { runtime_of(inner_).write_sql(statement, parameters); });
  } catch (const SqlError& rejection) {  // from a recording or a scratch database
    throw Error(rejection.disposition(), rejection.what(), rejection.reason_class());
  }
}

std::vector<control::v1::Effect> timer_effects(const Part& part, const PlannedStep& step,
                                               const std::vector<std::string>& recorded_types) {
  std::vector<control::v1::Effect> effects;
  if (step.arms_what_it_chooses) return effects;
  for (const auto& timer : step.timers) {
    const auto& declared = *part.step(timer.step).declared;
    const auto named_event = contract::named_arming_event(part.declared(), declared);
    const bool is_armed = named_event.empty() || std::ranges::contains(recorded_types, named_event);
    if (is_armed && declared.timeout)
      effects.push_back(make_effect("timer", {timer.step, std::to_string(declared.timeout->after.count()) + " ms"}));
  }
  return effects;
}

}  // namespace quadrille::runtime
