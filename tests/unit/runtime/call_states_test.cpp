// What each rule about stored calls does with a call in each of its states.
#include "runtime/calls/call_conflicts.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/commands/submitted_calls.hpp"
#include "runtime/control/call_settlement.hpp"
#include "runtime/engine/commit/lost_calls.hpp"
#include "runtime/exports/exports.hpp"
#include "unit/runtime/engine_bench.hpp"
#include "unit/runtime/transcript.hpp"

#include <map>

namespace quadrille::scripted {
namespace {

/// One call in a store of its own. The transcript explains the words of a scene.
class CallScene {
 public:
  CallScene(const runtime::Part& part, const Clock& clock, std::string words, CallRecord call)
      : part_(part), now_(clock.now()), store_(clock), call_(std::move(call)) {
    while (!words.empty()) {
      auto word = take_word(words);
      auto& value = words_[take_word(word, "=")];
      value = word;
    }
    call_.saga_id = "saga";
    call_.name = "key";
    call_.identity = has("older") ? "other" : "key";
    call_.step = word("step", "Charge");
    call_.aggregate = word("of", "a");
    call_.job = word("job", "job");
    call_.command_hash = word("hash", "");
    call_.position = 2;
    call_.started_at = call_.first_sent_at = now_ - std::chrono::seconds(std::stoi(word("age", "0")));
    call_.expires_at = now_ + 1h;
    if (has("refusal")) call_.answer = runtime::refusal_mark;
    if (has("caught")) call_.thrown = CallRecord::Thrown::park;
    transaction_->calls().put(std::span(&call_, 1));
    if (has("received"))
      static_cast<void>(transaction_->inbox().claim("kiosk", std::vector<Inbox::Key>{{"job", now_}}));
    if (has("timer") && !has("failed")) transaction_->deadlines().arm(std::vector{timer()});
    if (has("failed"))
      transaction_->pending().add_waiting(timer_queue, std::vector{pending_timer(timer(), PendingKind::timer, now_)});
    if (has("message")) transaction_->pending().put_waiting(queue(), std::vector{message()});
  }

  /// Empty if the rule leaves the call alone.
  std::string result_of(const std::string& rule) {
    auto& transaction = *transaction_;
    runtime::Tally tally;
    runtime::JobRows rows{.transaction = transaction, .now = now_, .tally = tally, .calls = {call_}};
    if (rule == "settle") return runtime::unsettled_calls(transaction, "kiosk", call_.key()).empty() ? "" : "yes";
    if (rule == "name") return joined(runtime::calls_to_settle(transaction, message()));
    if (rule == "list") return runtime::unrecorded_calls(transaction, "kiosk", 9).empty() ? "" : "yes";
    if (rule == "wake") return woken();
    if (rule == "hold") {
      const auto* call = runtime::call_in_the_way(part_, rows.calls, "job", "saga", {"a"}, {word("next", "")}, now_);
      return call == nullptr ? "" : "yes";
    }
    if (rule == "lose") {
      const std::vector<runtime::JobPtr> batch{
          std::make_shared<ScriptedJob>(runtime::Job::Description{.id = "next", .aggregates = {"b", "a"}})};
      runtime::end_lost_calls(part_, *batch.front(), batch, rows);
    } else if (rule == "roll_back") {
      if (has("proof")) runtime::store_proofs_of_commit(transaction, word("proof", ""), {{{"saga", "key"}, call_}});
      runtime::list_rolled_back_calls(transaction, pending_timer(timer(), PendingKind::command, now_), now_);
    } else if (rule == "resubmit") {
      runtime::list_calls_of_other_bodies(rows, "job", "new");
    } else if (rule == "renew") {
      transaction.calls().put(runtime::dismiss_refused(rows.calls, now_));
    } else {
      return of_journal(rule);
    }
    return change_to(transaction.calls().of_saga("saga", "", "").at(0));
  }

  static std::string status_of(const CallRecord& call) {
    if (call.handed_over) return "compensated";
    if (call.is_unknown()) return call.is_in_flight() ? "sent" : "unknown";
    if (call.is_void()) return call.is_dismissed() ? "dismissed" : "void";
    return call.is_poll() ? "poll" : call.is_confirmed() ? "confirmed" : "answered";
  }
  static char stage_of(const CallRecord& call) { return std::string_view(" PAC").at(static_cast<int>(call.stage)); }

 private:
  [[nodiscard]] bool has(const std::string& name) const { return words_.contains(name); }
  [[nodiscard]] std::string word(const std::string& name, const std::string& usual) const {
    return has(name) ? words_.at(name) : usual;
  }
  static std::string joined(const Texts& texts) {
    std::string all;
    for (const auto& text : texts) all += (all.empty() ? "" : " ") + text;
    return all;
  }
  [[nodiscard]] std::string queue() const { return has("notice") ? runtime::notice_queue("kiosk") : "kiosk"; }
  [[nodiscard]] Deadline timer() const {
    return {.id = "job", .step = word("timer", ""), .key = "a", .saga_id = "saga", .due_at = now_ + 1h};
  }
  [[nodiscard]] WaitingMessage message() const {
    return {.message_id = word("message", "job"),
            .state = Waiting::parked,
            .reason = word("reason", ""),
            .attempts = 3,
            .due_at = now_ + 1h,
            .step = "Charge",
            .stuck = !has("retrying"),
            .kind = has("notice") ? PendingKind::notice : PendingKind::event,
            .saga_id = "saga",
            .waits_for = has("outage") ? WaitsFor::provider : WaitsFor::turn,
            .awaited = word("awaits", ""),
            .needs_settlement = !has("other_error")};
  }

  std::string woken() {
    runtime::wake_steps(*transaction_, "kiosk", call_);
    Texts due;
    if (const auto row = transaction_->pending().find_waiting(queue(), message().message_id))
      if (row->state == Waiting::retry && row->attempts == 0 && row->due_at <= now_) due.emplace_back("message");
    if (!transaction_->pending().take_due(timer_queue, now_, 1).empty()) due.emplace_back("timer");
    return joined(due);
  }

  std::string of_journal(const std::string& rule) {
    runtime::CallJournal journal{.calls = {.job = "job", .records = {call_}}};
    if (has("reached")) journal.reached = {0};
    if (has("undecided")) journal.undecided = {0};
    if (has("discarded")) journal.calls.discarded.emplace().may_have_reversed = has("reversing");
    if (has("after")) {
      auto& first = journal.calls.records.emplace_back(call_);
      first.name = first.identity = "first";
      first.position = std::stoi(word("after", ""));
      first.status = {CallStatus::State::answered, CallStatus::Source::function};
      first.handed_over = false;
      journal.reached.insert(1);
    }
    if (rule == "conclude") return change_to(journal.conclude(now_).at({"saga", "key"}));
    if (rule == "advise") {
      runtime::Failure failure{runtime::Failure::Kind::permanent};
      journal.advise(failure);
      return failure.reason + (failure.needs_settlement ? " (settle)" : "");
    }
    if (rule == "skip") try {
        journal.check_none_is_left(part_);
      } catch (const runtime::NeedsSettlement& error) {
        return "parks for " + error.key;
      }
    if (rule == "leave_out") journal.leave_out_answers(now_);
    if (rule == "let_pass") journal.let_others_pass(now_);
    if (rule == "end_command") journal.end_command();
    return change_to(journal.calls.records.at(0));
  }

  [[nodiscard]] std::string change_to(const CallRecord& call) const {
    Texts changes;
    if (status_of(call) != status_of(call_)) changes.push_back(status_of(call));
    if (call.stage != call_.stage) changes.emplace_back(1, stage_of(call));
    if (call.thrown != call_.thrown) changes.emplace_back("no error");
    if (call.command_hash != call_.command_hash) changes.emplace_back("no hash");
    if (call.started_at != call_.started_at) changes.push_back("age=" + std::to_string((now_ - call.started_at) / 1s));
    return joined(changes);
  }

  const runtime::Part& part_;
  const TimePoint now_;
  memory::MemoryStore store_;
  const std::unique_ptr<Transaction> transaction_ = store_.begin();
  CallRecord call_;
  std::map<std::string, std::string> words_;
};

class CallStates : public EngineBench {};

TEST_F(CallStates, DecideWhatEachRuleDoes) {
  using enum CallStatus::State;
  using enum CallStatus::Source;
  using Stage = CallRecord::Stage;
  const std::vector<CallRecord> calls{
      {.status = {unknown, no_one}},     {.status = {unknown, function}},
      {.status = {answered, function}},  {.status = {answered, function}, .thrown = CallRecord::Thrown::not_yet},
      {.status = {answered, operator_}}, {.status = {voided, function}},
      {.status = {voided, operator_}},   {.status = {answered, function}, .handed_over = true}};
  expect_transcript("call_states.txt", [&](std::string scene) {
    const auto rule = take_word(scene);
    std::map<std::string, std::string> states;  // by result
    for (auto call : calls) {
      std::map<std::string, std::string> stages;
      for (const auto stage : {Stage::pending, Stage::abandoned, Stage::concluded}) {
        call.stage = stage;
        stages[CallScene(*part_, clock_, scene, call).result_of(rule)] += CallScene::stage_of(call);
      }
      for (const auto& [result, letters] : stages) states[result] += " " + CallScene::status_of(call) + "/" + letters;
    }
    std::string text;
    for (const auto& [result, names] : states)
      if (!result.empty()) text.append(text.empty() ? "" : " | ").append(result).append(":").append(names);
    return text;
  });
}

}  // namespace
}  // namespace quadrille::scripted
