// Connects the older functions and base classes to one run of a step.
#include "compat/released_calls.hpp"
#include "compat/tentative_database.hpp"
#include "core/sql_shape.hpp"
#include "quadrille/history.hpp"
#include "runtime/steps/step_runner.hpp"

#include <algorithm>
#include <stdexcept>

namespace quadrille::runtime {
namespace {

class ReleasedRun final : public OlderRun, public detail::compat::OlderFunctions {
 public:
  using Message = google::protobuf::Message;

  explicit ReleasedRun(StepRunner& runner) : runner_(runner) {
    if (admission_.is_forbidden()) effects_.begin();
    if (const auto index = runner.undone_index()) begin_undoing(*index);
  }

  [[nodiscard]] OlderFunctions& functions() override { return *this; }
  [[nodiscard]] StepDatabase& database() override { return effects_; }

  [[nodiscard]] std::string idempotency_key() override {
    run_.database.defer_nothing();
    note_sending();
    return calls_.key();
  }
  std::optional<std::string> outside(std::string_view request, const std::optional<std::string>& answer_type,
                                     const detail::OutsideCall::Function& function) override {
    run_.database.defer_nothing();
    runner_.calls().prepare(answer_type.value_or(""));
    check_for_missing_event();
    const auto recorded = [&](std::string key) {
      auto answer = function(std::move(key));
      return answer_type ? std::optional(std::move(answer)) : std::nullopt;
    };
    return calls_.outside(request, recorded, answer_type.has_value());
  }
  [[nodiscard]] std::vector<RecordedCall> calls(std::string_view step) override { return calls_.calls_of(step); }
  void require_answers() override { calls_.require_answers(); }
  [[nodiscard]] std::string key_of_call(std::string_view step) override { return calls_.key_of(step); }

  [[nodiscard]] bool undoes_calls() override {
    only_calls_ = calls_.has_call_to_reverse();
    if (only_calls_) effects_.begin();
    return only_calls_;
  }

  void run_early(const std::function<void()>& code, bool has_own_state) override {
    must_ask_for_calls_ = true;
    detail::has_read_missing_event = has_own_state;  // reads of an own state cannot be observed
    try {
      code();
    } catch (const IgnoresCalls&) {      // NOLINT(bugprone-empty-catch): it only ends the run
    } catch (const std::logic_error&) {  // it has looked for a row or a field that only a success has
      if (!must_ask_for_calls_) throw;
    } catch (const Error& error) {
      if (must_ask_for_calls_ && error.disposition() != Disposition::stop) calls_.await_outcome();
      throw;
    }
    if (must_ask_for_calls_ || (!has_sent_ && lacks_outcome())) calls_.await_outcome();
  }
  void asks_for_calls() override { must_ask_for_calls_ = false; }
  void before_call() override {
    if (must_ask_for_calls_) throw IgnoresCalls();
  }
  void after_sql(std::string_view statement, std::span<const SqlRow> rows) override {
    // An aggregate such as count() or exists() reports missing rows by a value.
    const auto is_nothing = [](const auto& value) {
      return !value || value->find_first_not_of("0.") == std::string::npos || *value == "f";
    };
    has_missed_rows_ |= asks_for_rows(statement) &&
                        (rows.empty() || (rows.size() == 1 && std::ranges::all_of(rows.front(), is_nothing)));
  }
  void before_sending() override {
    check_for_missing_event();
    calls_.require_answers(true);
  }

  MessagePtr undo_each(const detail::StepEntry& entry, const Message& trigger,
                       const std::function<MessagePtr(const Message&)>& code) override {
    if (admission_.verdict() != StepAdmission::Verdict::nothing_to_undo) return runner_.undo_each(entry, trigger, code);
    calls_.await_outcome();
    detail::has_read_missing_event = true;
    return code(*entry.undone);
  }
  void begin_undoing(std::size_t index) override {
    calls_.begin_part([&facts = admission_.ruling().to_undo, index](const CallRecord& call) {
      const auto own = std::ranges::find_if(facts, [&](const auto* fact) { return fact->cause_id == call.cause_id; });
      return own == facts.end() ? index == 0 : *own == facts[index];
    });
  }
  [[nodiscard]] bool is_out_of_turn() override { return admission_.is_out_of_turn(); }

  void step_returned() override { calls_.step_returned(); }
  void step_threw(bool by_effect, bool after_call) override { calls_.step_threw(by_effect, after_call); }

  /// The older signature runs although a rule forbids it, so its result is judged afterwards.
  [[nodiscard]] std::string review(std::span<Message* const> events) override {
    const auto type_of = [&](const Message* event) -> const contract::EventType& {
      return run_.part.event_type(std::string(event->GetTypeName()));
    };
    for (const auto* event : events) calls_.step_emits(type_of(event));
    if (only_calls_) effects_.discard();
    if (!admission_.is_forbidden()) return {};
    for (const auto* event : events) {
      if (!run_.part.rules().contradicts(run_.step, admission_.ruling(), type_of(event))) continue;
      effects_.discard();
      calls_.abandon_run();
      return "step " + run_.step.name + " returned " + type_of(event).short_name + " although " +
             admission_.ruling().reason() +
             ", so it was rolled back; with the signature (trigger, step) it would not have run";
    }
    return {};
  }

 private:
  /// Ends an early run that makes a call of its own without asking for the calls of its step.
  struct IgnoresCalls {};

  /// An early run has looked for an event or rows that its step has not committed.
  [[nodiscard]] bool lacks_outcome() const { return detail::has_read_missing_event || has_missed_rows_; }

  void note_sending() {
    if (only_calls_ && !std::exchange(has_sent_, true) && lacks_outcome()) calls_.await_outcome();
  }

  /// Stops a call that may have taken its values, such as an amount of 0, from an event that does not exist.
  void check_for_missing_event() {
    note_sending();
    if (!only_calls_ || !detail::has_read_missing_event) return;
    calls_.leave_to_operator(
        "has no event, which step " + run_.step.name +
        " reads before its own call; let that step take only its trigger, and its values from the call");
  }

  StepRunner& runner_;
  const StepCalls::Run& run_ = runner_.context();
  StepAdmission& admission_ = runner_.admission();
  ReleasedCalls calls_{runner_.calls()};
  TentativeDatabase effects_{run_.database};
  bool only_calls_ = false;
  bool must_ask_for_calls_ = false;
  bool has_missed_rows_ = false;
  bool has_sent_ = false;
};

}  // namespace

std::unique_ptr<OlderRun> make_older_run(StepRunner& runner) { return std::make_unique<ReleasedRun>(runner); }

}  // namespace quadrille::runtime
