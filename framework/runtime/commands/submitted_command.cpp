#include "runtime/commands/submitted_command.hpp"

#include "core/key.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/commands/submitted_calls.hpp"
#include "runtime/engine/jobs/failed_attempt.hpp"
#include "runtime/records/step_recorder.hpp"
#include "runtime/records/step_spans.hpp"

namespace quadrille::runtime {
namespace {

/// A transaction of the caller. Call records commit outside it, because its rollback does not undo a call.
class CallerDatabase final : public StepDatabase {
 public:
  CallerDatabase(Transaction& transaction, Store& store) : transaction_(transaction), store_(store) {}
  void use(const std::function<void(Transaction&)>& operation) override { operation(transaction_); }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override { return store_.start_call(start); }

 private:
  Transaction& transaction_;
  Store& store_;
};

http::Response key_is_busy() { return unavailable("Other work on this key is in progress. Submit the command again."); }

class SubmittedCommand {
 public:
  SubmittedCommand(Engine& engine, Transaction& transaction, CommandJob& job)
      : engine_(engine), transaction_(transaction), job_(job) {
    unit_.know_newer(engine.handler().newer());
  }

  http::Response run() {
    if (!transaction_.key_locks().lock(keys_).busy.empty()) return key_is_busy();
    // The caller's snapshot may be older than its locks, so what others have committed is read in a new transaction.
    auto latest = context_.store.begin();
    if (has_running_attempt(*latest)) return key_is_busy();
    auto rows = read_rows(*latest);
    job_.result.note_admission(job_.admit(rows));
    if (job_.result.is_refused()) return job_.response();
    if (is_paused(engine_.step_limits(), job_.step_name()))
      return unavailable("An operator has paused this step. Submit the command again later.");
    if (would_overtake_call(rows)) return key_is_busy();
    if (has_changed_since_snapshot(*latest))
      return unavailable("The aggregate has changed since this transaction began. Submit the command in a new one.");
    latest.reset();

    prepare_calls(rows);
    commit(decide(), rows);
    report();
    return job_.response();
  }

 private:
  [[nodiscard]] bool has_running_attempt(Transaction& latest) const {
    const auto is_running = [this](const auto& row) { return row.second.starts > 0 && row.second.expires_at > now_; };
    return std::ranges::any_of(latest.key_locks().lock(keys_).attempts, is_running);
  }

  /// The caller's own transaction may have stored a response already, so both are asked for those.
  JobRows read_rows(Transaction& latest) {
    RowRequest wanted;
    job_.request(wanted);
    JobRows rows{.transaction = transaction_,
                 .now = now_,
                 .tally = unit_.tally(),
                 .responses = transaction_.idempotency().find(wanted.requests),
                 .calls = latest.calls().of_jobs(std::span(&aggregate_key_, 1), wanted.commands)};
    rows.responses.merge(latest.idempotency().find(wanted.requests));
    return rows;
  }

  [[nodiscard]] bool would_overtake_call(const JobRows& rows) const {
    const auto& about = job_.about;
    return call_in_the_way(context_.part, rows.calls, about.call_job, job_.saga_id(), about.aggregates, about.steps,
                           now_) != nullptr;
  }

  /// Loads the aggregate as the caller sees it, and asks for later events.
  bool has_changed_since_snapshot(Transaction& latest) {
    for (const auto& key : job_.about.aggregates) static_cast<void>(unit_.state(key));
    KnownAggregates no_cache(1);
    return !latest.events().load_page(unit_.recall(job_.about.aggregates, no_cache), {}).empty();
  }

  void prepare_calls(const JobRows& rows) {
    job_.load_calls(rows.calls, now_);
    job_.prepare_calls(now_);
    job_.leave_to_caller();
    unit_.journal().calls = job_.calls;
    retry_ = std::exchange(job_.calls.retry, std::nullopt);
  }

  Decision decide() {
    try {
      const auto service = engine_.environment().lock_service();
      job_.decide(unit_);
      unit_.journal().check_none_is_left(context_.part);
    } catch (...) {
      commit_calls_of_failure();
      throw;
    }
    return unit_.take_decision();
  }

  /// An open call stays pending, so that a resend of the command takes it up.
  void commit_calls_of_failure() {
    auto& records = unit_.journal().calls.records;
    if (records.empty()) return;
    if (std::ranges::any_of(records, &CallRecord::is_open))
      close_attempt(records, now_);
    else
      close_for_good(records, now_);
    SideRows failed;
    for (const auto& call : records) failed.calls[{call.saga_id, call.name}] = call;
    commit_outside(failed);
  }

  void commit(Decision decision, JobRows& rows) {
    // Calls stay recorded if the caller rolls back, and so does the retention that a saga's end gives them. The retry
    // later looks for the proof, which commits with the command, and lists the calls for an operator if it is missing.
    if (!decision.rows.calls.empty()) {
      store_proofs_of_commit(transaction_, job_.about.call_job, decision.rows.calls);
      SideRows outside{.ended_sagas = std::exchange(decision.rows.ended_sagas, {}),
                       .calls = std::exchange(decision.rows.calls, {})};
      if (retry_) outside.retries.push_back(*retry_);
      commit_outside(outside);
    }
    unit_.adopt(decision);
    unit_.flush_last();
    store_step_records(transaction_, unit_.tally());
    job_.result.set_decision({std::move(decision)});
    job_.record(rows);
    transaction_.idempotency().put(rows.new_responses, response_retention);
    transaction_.commit();
  }

  /// These rows stay if the caller rolls back.
  void commit_outside(const SideRows& rows) const {
    const auto transaction = context_.store.begin();
    rows.write(context_.part, *transaction, now_);
    transaction->commit();
  }

  void report() {
    auto& tally = unit_.tally();
    if (const auto& events = job_.result.decision()->events; events.empty())
      tally.report(context_.instruments.metrics);
    else
      engine_.environment().uncounted.add(events.front(), tally);
    for (const auto& [text, fields] : tally.warnings) context_.log.warn(text, fields);
    if (const auto& spans = context_.instruments.spans) spans->add(step_spans(tally));
  }

  Engine& engine_;
  Transaction& transaction_;
  CommandJob& job_;
  const Engine::Context& context_ = engine_.context();
  const TimePoint now_ = context_.clock.now();
  const std::string aggregate_key_ = index_key(job_.about.key);
  const std::vector<std::string> keys_{job_.about.request_key, aggregate_key_};
  CallerDatabase database_{transaction_, context_.store};
  UnitOfWork unit_{context_.part, database_, engine_.settings().limits, now_};
  std::optional<WaitingMessage> retry_;  ///< looks after the calls, so it is stored and removed outside the transaction
};

}  // namespace

http::Response run_submitted(Engine& engine, Transaction& transaction, CommandJob& job) try {
  return SubmittedCommand(engine, transaction, job).run();
} catch (...) {
  if (const auto& spans = engine.context().instruments.spans) {
    auto failure = current_failure(job.step_name());
    // The caller's transaction may be unusable, so the message cannot be masked with the aggregate's events.
    failure.reason = "the command failed; the error was returned to its caller";
    spans->add(step_spans({.runs = {failed_attempt(engine.context().part, job, failure)}}));
  }
  throw;
}

}  // namespace quadrille::runtime
