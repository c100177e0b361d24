#include "quadrille/testing/replayed.hpp"

#include "core/sql_statement.hpp"
#include "runtime/steps/effect_step.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::testing {

namespace {

std::string calls_statement(std::string_view step) { return "calls of " + std::string(step); }

}  // namespace

class StepAnswers::AnsweredStep final : public runtime::EffectStep {
 public:
  AnsweredStep(Step& inner, StepAnswers& answers) : EffectStep(inner), answers_(answers) {}

  [[nodiscard]] const std::string& saga_id() const override {
    return answers_.saga_id_.empty() ? EffectStep::saga_id() : answers_.saga_id_;
  }
  [[nodiscard]] std::chrono::system_clock::time_point now() const override {
    return answers_.now_.value_or(EffectStep::now());
  }
  [[nodiscard]] const google::protobuf::Message* recorded_outcome() const override { return answers_.outcome_.get(); }

  [[nodiscard]] std::string idempotency_key() const override {
    throw std::runtime_error(
        "the step asked for idempotency_key() to call another system; use step.outside(request, call), which a test "
        "can answer");
  }

  std::optional<std::string> call_outside(std::string_view request,
                                          const std::function<std::string(std::string)>& /*call*/,
                                          bool can_derive) override {
    if (const auto call = take(std::nullopt)) return call->answer;
    if (can_derive && answers_.outcome_) return std::nullopt;
    throw std::runtime_error("the test has no answer for the outside call '" + std::string(request) +
                             "'; add .outside(ANSWER) to the step's answers");
  }

  [[nodiscard]] bool undoes_calls() override { return !answers_.calls_.empty() || EffectStep::undoes_calls(); }

  void call_unrecorded(const std::function<void(std::string)>& call) override { call(idempotency_key()); }

  [[nodiscard]] std::vector<RecordedCall> find_calls(std::string_view step) const override {
    const auto call = take(calls_statement(step));
    return call ? runtime::to_recorded_calls(call->rows) : EffectStep::find_calls(step);
  }

  [[nodiscard]] std::string find_call_key(std::string_view step) const override {
    auto key = EffectStep::find_call_key(step);
    const auto& own = EffectStep::saga_id();
    return key.starts_with(own) ? key.replace(0, own.size(), saga_id()) : key;
  }

  std::vector<Row> sql(std::string_view statement, std::span<const std::string> /*parameters*/) override {
    if (const auto call = take(std::string(statement))) return call->rows;
    if (!asks_for_rows(statement)) return {};
    throw std::runtime_error("the test has no rows for `" + std::string(statement) +
                             "`; add .sql(STATEMENT, ROWS) to the step's answers");
  }

 private:
  void perform(Effect& /*effect*/, const std::function<void()>& execute) const override { execute(); }

  std::optional<Call> take(const std::optional<std::string>& statement) const {
    const auto found = std::ranges::find(answers_.calls_, statement, &Call::statement);
    if (found == answers_.calls_.end()) return std::nullopt;
    auto call = std::move(*found);
    answers_.calls_.erase(found);
    if (call.error) std::rethrow_exception(call.error);
    return call;
  }

  StepAnswers& answers_;
};

class StepAnswers::NotingStep final : public runtime::EffectStep {
 public:
  NotingStep(std::unique_ptr<Step> inner, StepAnswers& answers)
      : EffectStep(*inner), answered_(std::move(inner)), answers_(answers) {}

 private:
  void perform(Effect& effect, const std::function<void()>& execute) const override {
    answers_.note_effect(effect.function(), {effect.argument().begin(), effect.argument().end()});
    execute();
  }

  std::unique_ptr<Step> answered_;
  StepAnswers& answers_;
};

StepAnswers& StepAnswers::expects(std::string function, std::vector<std::optional<std::string>> arguments) {
  expected_.emplace_back(std::move(function), std::move(arguments));
  return *this;
}

StepAnswers& StepAnswers::expects_no_more() {
  allows_more_ = false;
  return *this;
}

void StepAnswers::note_effect(std::string function, std::vector<std::optional<std::string>> arguments) {
  performed_.emplace_back(std::move(function), std::move(arguments));
}

void StepAnswers::compare_effects(const std::string& step) {
  const auto expected = std::exchange(expected_, {});
  auto performed = std::exchange(performed_, {});
  if (std::exchange(allows_more_, true)) performed.resize(std::min(performed.size(), expected.size()));
  const auto matches = [](const auto& wanted, const auto& actual) {
    return wanted.first == actual.first &&
           std::ranges::equal(wanted.second, actual.second,
                              [](const auto& one, const auto& other) { return !one || one == other; });
  };
  if (std::ranges::equal(expected, performed, matches)) return;
  const auto lines = [](const Effects& effects) {
    std::string text = effects.empty() ? "\n  nothing" : "";
    for (const auto& [function, arguments] : effects) {
      text += "\n  " + function + "(";
      for (const auto& argument : arguments)
        text += (&argument == arguments.data() ? "" : ", ") + argument.value_or("*");
      text += ")";
    }
    return text;
  };
  throw std::runtime_error("expected of " + step + ":" + lines(expected) + "\nbut it did:" + lines(performed));
}

StepAnswers& StepAnswers::in_saga(std::string saga_id, std::int64_t time_us) {
  saga_id_ = std::move(saga_id);
  now_.emplace(std::chrono::microseconds(time_us));
  return *this;
}

StepAnswers& StepAnswers::in_trace(std::string context) {
  trace_ = std::move(context);
  return *this;
}

StepAnswers& StepAnswers::sql(std::string statement, std::vector<Step::Row> rows) {
  calls_.push_back({std::move(statement), std::move(rows), {}, {}});
  return *this;
}

StepAnswers& StepAnswers::sql_throws(std::string statement, const std::exception_ptr& error) {
  calls_.push_back({std::move(statement), {}, {}, error});
  return *this;
}

StepAnswers& StepAnswers::outside(std::string answer) {
  calls_.push_back({std::nullopt, {}, std::move(answer), {}});
  return *this;
}

StepAnswers& StepAnswers::outside_throws(const std::exception_ptr& error) {
  calls_.push_back({std::nullopt, {}, {}, error});
  return *this;
}

StepAnswers& StepAnswers::calls(const std::string& step, std::vector<Step::Row> rows) {
  return sql(calls_statement(step), std::move(rows));
}

StepAnswers& StepAnswers::outcome(const google::protobuf::Message& recorded) {
  outcome_.reset(recorded.New());
  outcome_->CopyFrom(recorded);
  return *this;
}

std::unique_ptr<Step> StepAnswers::decorate(Step& inner) {
  performed_.clear();
  return std::make_unique<NotingStep>(std::make_unique<AnsweredStep>(inner, *this), *this);
}

}  // namespace quadrille::testing
