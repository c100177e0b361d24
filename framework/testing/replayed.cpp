#include "quadrille/testing/replayed.hpp"

#include "core/sql_shape.hpp"
#include "runtime/records/effect_step.hpp"
#include "runtime/runner/step_runner.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::testing {

class StepAnswers::AnsweredStep final : public runtime::EffectStep {
 public:
  AnsweredStep(Step& inner, StepAnswers& answers) : EffectStep(inner), answers_(answers) {}

  [[nodiscard]] const std::string& saga_id() const override {
    return answers_.saga_id_.empty() ? EffectStep::saga_id() : answers_.saga_id_;
  }
  [[nodiscard]] std::chrono::system_clock::time_point now() const override {
    return answers_.now_.value_or(EffectStep::now());
  }
  [[nodiscard]] std::chrono::system_clock::time_point trigger_time() const override {
    return answers_.trigger_time_.value_or(now());
  }

  void run_call(detail::OutsideCall& call) const override {
    auto given = take(std::nullopt);
    if (!given)
      throw std::runtime_error("the test has no answer for the outside call '" + std::string(call.request) +
                               "'; add .outside(ANSWER) to the step's answers");
    call.answer = given->response && call.interpret ? call.interpret(*given->response) : given->answer;
  }

  std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) override {
    if (const auto call = take(std::string(statement))) return call->rows;
    if (answers_.runs_sql_) return EffectStep::sql(statement, parameters);
    if (!asks_for_rows(statement)) return {};
    throw std::runtime_error(
        "the test has no rows for `" + std::string(statement) +
        "`; add .sql(STATEMENT, ROWS) to the step's answers, or write the test with --store postgres");
  }
  void write_sql(std::string_view statement, std::span<const std::string> parameters) override {
    if (!take(std::string(statement)) && answers_.runs_sql_) EffectStep::write_sql(statement, parameters);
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
    auto& runner = static_cast<runtime::StepRunner&>(step_runner());
    try {
      execute();
    } catch (const SqlError& error) {
      effect.set_sqlstate(error.sqlstate());
      runner.note_effect(effect);
      throw;
    }
    runner.note_effect(effect);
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

StepAnswers& StepAnswers::triggered_at(std::int64_t time_us) {
  trigger_time_.emplace(std::chrono::microseconds(time_us));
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

StepAnswers& StepAnswers::runs_sql() {
  runs_sql_ = true;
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

StepAnswers& StepAnswers::responds(int status, std::string body, std::vector<std::string> headers, bool is_resend) {
  outside(body);
  calls_.back().response = detail::CallResponse{status, std::move(body), std::move(headers), is_resend};
  return *this;
}

StepAnswers& StepAnswers::outside_throws(const std::exception_ptr& error) {
  calls_.push_back({std::nullopt, {}, {}, error});
  return *this;
}

std::unique_ptr<Step> StepAnswers::decorate(Step& inner) {
  performed_.clear();
  return std::make_unique<NotingStep>(std::make_unique<AnsweredStep>(inner, *this), *this);
}

}  // namespace quadrille::testing
