#pragma once

#include "quadrille/participant.hpp"

#include <google/protobuf/message.h>

#include <exception>
#include <map>

namespace quadrille::testing {

/// The answers that a step of a Replayed service receives. Each answer is used once, in the order given.
class StepAnswers {
 public:
  /// Sets Step::saga_id(), and Step::now() in microseconds since 1970.
  StepAnswers& in_saga(std::string saga_id, std::int64_t time_us);
  /// Sets Step::trigger_time(), in microseconds since 1970. The default is Step::now().
  StepAnswers& triggered_at(std::int64_t time_us);
  /// The trace context of the trigger, which holds its loop round and its fan-out item.
  StepAnswers& in_trace(std::string context);
  /// The rows of this statement, whatever its parameters. A statement that only writes needs no answer.
  StepAnswers& sql(std::string statement, std::vector<Step::Row> rows = {});
  /// A statement without a given answer runs on the Scenario's Database.
  StepAnswers& runs_sql();
  /// This statement throws.
  StepAnswers& sql_throws(std::string statement, const std::exception_ptr& error);
  /// The answer of the next outside call: a string, a number as text, or a serialized message.
  StepAnswers& outside(std::string answer);
  /// The next outside call is a request of a Provider, which judges this response. A header is "name: value".
  StepAnswers& responds(int status, std::string body, std::vector<std::string> headers = {}, bool is_resend = false);
  /// The next outside call throws instead.
  StepAnswers& outside_throws(const std::exception_ptr& error);
  /// The step's next effect, as `quadrille case run` shows it: `.expects("add", {"balance/ada", "1200"})`. std::nullopt
  /// stands for any argument. A Scenario throws if the step does something else.
  StepAnswers& expects(std::string function, std::vector<std::optional<std::string>> arguments);
  /// The step has no effect after the expected ones.
  StepAnswers& expects_no_more();

  /// @cond
  void note_effect(std::string function, std::vector<std::optional<std::string>> arguments);
  void compare_effects(const std::string& step);
  /// @endcond

  /// The value of in_trace(); empty by default.
  [[nodiscard]] const std::string& trace() const { return trace_; }
  /// Wraps `inner` so that it uses these answers. Both must outlive the result.
  [[nodiscard]] std::unique_ptr<Step> decorate(Step& inner);

 private:
  class AnsweredStep;
  class NotingStep;
  using Effects = std::vector<std::pair<std::string, std::vector<std::optional<std::string>>>>;
  struct Call {
    std::optional<std::string> statement;  ///< absent for an outside call
    std::vector<Step::Row> rows;
    std::string answer;
    std::exception_ptr error;
    std::optional<detail::CallResponse> response{};
  };

  std::vector<Call> calls_;
  Effects expected_;
  Effects performed_;
  bool runs_sql_ = false;
  bool allows_more_ = true;
  std::string saga_id_;
  std::string trace_;
  std::optional<std::chrono::system_clock::time_point> now_;
  std::optional<std::chrono::system_clock::time_point> trigger_time_;
};

/// The untyped half of Replayed.
class ReplayedBase : public Participant {
 public:
  /// Replaces the answers for the step with this rpc name.
  StepAnswers& answers(const std::string& step) { return answers_[step] = StepAnswers(); }
  /// The answers that the step has not used yet.
  StepAnswers& current_answers(const std::string& step) { return answers_[step]; }

 private:
  std::map<std::string, StepAnswers> answers_;
};

/// A service whose SQL and outside calls are answered by the test. No call is sent, and one without an answer throws.
/// `quadrille case to-test` generates tests with it:
///
///   Scenario<Replayed<PaymentService>> scenario;
///   scenario.service().answers("Authorize").sql("SELECT max FROM limits", {{"500"}}).outside("approved");
///   scenario.when(placed).then(authorized);
template <class Service>
class Replayed final : public ReplayedBase {
 public:
  /// @cond
  [[nodiscard]] const google::protobuf::ServiceDescriptor& contract() const override { return inner_->contract(); }
  [[nodiscard]] std::string_view fingerprint() const override { return inner_->fingerprint(); }
  [[nodiscard]] std::unique_ptr<Aggregate> new_aggregate() const override { return inner_->new_aggregate(); }
  void upcasters(Upcasters& all) const override { inner_->upcasters(all); }
  [[nodiscard]] std::unique_ptr<google::protobuf::Message> handle(int step_index,
                                                                  const google::protobuf::Message& trigger,
                                                                  const Aggregate& aggregate, Step& step) override {
    return inner_->handle(step_index, trigger, aggregate,
                          *current_answers(std::string(contract().method(step_index)->name())).decorate(step));
  }
  /// @endcond

 private:
  std::unique_ptr<Participant> inner_ = std::make_unique<Service>();
};

}  // namespace quadrille::testing
