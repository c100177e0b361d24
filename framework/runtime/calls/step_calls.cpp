#include "runtime/calls/step_calls.hpp"

#include "core/key.hpp"
#include "core/sha256.hpp"
#include "core/uuid.hpp"
#include "core/with_text.hpp"
#include "runtime/calls/proof_of_result.hpp"
#include "runtime/calls/thrown.hpp"

#include <algorithm>
#include <iterator>
#include <limits>

namespace quadrille::runtime {
namespace {

[[noreturn]] void replay_error(const CallRecord& call) {
  using Thrown = CallRecord::Thrown;
  const auto text = call.answer.value_or("");
  if (call.thrown == Thrown::unknown || call.thrown == Thrown::other) throw with_text(Unknown(""), text);
  if (call.thrown == Thrown::not_yet) throw with_text(NotYet(""), text);
  throw Error(call.thrown == Thrown::retry ? Disposition::retry : Disposition::park, text);
}

/// Such a request has not got past the provider's login, so nothing is stored with its key.
bool is_about_configuration() try { throw; } catch (const Error& error) {
  return error.reason_class() == ReasonClass::configuration;
}

/// The call's result was unknown, and its step did not catch that error.
bool has_ended_an_attempt(const CallRecord& call) {
  return call.is_unknown() && !call.is_in_flight() && call.thrown == CallRecord::Thrown::nothing;
}

/// A cancelled saga must not keep what such a step has done.
bool may_be_undone(const contract::Step& step) { return step.kind == v1::COMPENSATABLE || step.kind == v1::PIVOT; }

ResendWindow resend_window(const contract::Step& step, const detail::CallTerms& terms) {
  constexpr ResendWindow no_limit{-1};
  if (terms.answer_if_lost) return no_limit;  // such a call gets its answer in place of a resend
  if (terms.has_earlier_result) return no_limit;
  if (step.resend_within) return *step.resend_within;
  if (terms.keeps_keys > std::chrono::years(100)) return no_limit;
  // The last resend has to arrive while the provider still has the key.
  const ResendWindow retention = std::max(terms.keeps_keys, never);
  return retention - std::min<ResendWindow>(retention / 2, std::chrono::hours(1));
}

/// Part of every idempotency key, so it must not change.
std::string name_of_run(const contract::Step& step, const Scope& scope) {
  return step.name + (step.kind == v1::COMPENSATION ? ":undo" : ":do") + scope.key_suffix();
}

}  // namespace

std::string command_suffix(const std::string& idempotency_key) { return ":c" + sha256(idempotency_key).substr(0, 12); }

StepCalls::StepCalls(const Run& run) : run_(run) {
  for (const auto& call : records_)
    if (call.stands() && call.job == job()) step_time_ = call.step_time;
}

void StepCalls::prepare(std::string answer_type) {
  if (stop_) std::rethrow_exception(stop_);
  answer_type_ = std::move(answer_type);
}

std::optional<std::string> StepCalls::call(std::string_view full_request, const Function& function,
                                           const detail::CallTerms& terms) {
  if (current_)
    stop(Error(Disposition::park,
               "step " + run_.step.name + " makes a call within a call; make them one after the other",
               ReasonClass::technical));
  wait_for_catch_up();
  using Action = CallDecision::Action;
  const auto decision = decide(stored_request(full_request), resend_window(run_.step, terms));
  const auto index = decision.call;
  was_uncaught_ = has_ended_an_attempt(records_[index]);
  // A step that is parked for any other reason has not come to this call: another one is in its way.
  const bool is_reached = decision.action != Action::park || decision.reason == CallDecision::Reason::window_ended;
  if (is_reached) {
    reach(index);
    if (decision.action != Action::replay_error) records_[index].thrown = Thrown::nothing;
  }

  if (decision.action == Action::park) park(index, decision.reason);
  if (decision.action == Action::replay_answer) {
    run_.journal.reused += " " + records_[index].key();
    return note_answer(index, records_[index].answer, terms);
  }
  try {
    if (decision.action == Action::replay_error) {
      replayed_.insert(index);
      replay_error(records_[index]);
    }
    const auto before = begin_sending(index);
    return note_answer(index, send(index, before, function, terms), terms);
  } catch (const std::exception&) {
    keep_error(index);
    throw;
  }
}

void StepCalls::wait_for_catch_up() {
  const auto wait = run_.journal.calls.catch_up_wait;
  if (wait.count() <= 0 || !may_be_undone(run_.step)) return;
  if (std::ranges::any_of(records_, &CallRecord::stands)) return;  // a step that has begun runs to its outcome
  run_.journal.waits_to_catch_up = true;
  stop(RetryAfter(wait, "the participant is catching up, and a later message may have cancelled this saga"));
}

void StepCalls::keep_error(std::size_t index) try { throw; } catch (const std::exception& error) {
  auto& call = records_[index];
  if (stop_ || call.has_answer()) return;
  call.thrown = current_thrown();
  call.answer = std::string(error.what()).substr(0, max_answer_bytes);
  errors_[index] = std::current_exception();
}

std::optional<std::string> StepCalls::note_answer(std::size_t index, std::optional<std::string> answer,
                                                  const detail::CallTerms& terms) {
  const bool is_false = records_[index].answer_type == "bool" && answer == "0";
  const bool is_decline = terms.is_decline && answer ? terms.is_decline(*answer) : is_false;
  // What is sent at most once, such as a mail, cannot be reversed.
  if (!is_decline && !terms.answer_if_lost) unreversed_.push_back(index);
  if (terms.answer_if_lost && answer == terms.answer_if_lost) run_.journal.lost.insert(index);
  return answer;
}

CallDecision StepCalls::decide(const std::string& request, ResendWindow resend_within) {
  auto journal = own_calls();
  CallRequest asked{.request = request, .now = run_.now, .resend_within = resend_within};
  auto decision = decide_call(journal, asked);
  if (decision.replaces_dismissed) forget_dismissed_requests();
  if (decision.action == CallDecision::Action::begin) {
    // The store may already have a call under the new one's name, so the decision is made again with that record.
    const auto index = begin_call(request);
    journal = own_calls();
    asked.begun = journal.size() - 1;
    asked.is_claimed = claimed_ == index;
    decision = decide_call(journal, asked);
  }
  decision.call = static_cast<std::size_t>(journal.at(decision.call).record - records_.data());
  return decision;
}

void StepCalls::forget_dismissed_requests() {
  for (std::size_t i = 0; i < records_.size(); ++i) {
    auto& call = records_[i];
    if (!is_own(call) || !call.is_dismissed()) continue;
    if (run_.journal.reached.contains(i) || call.request.empty()) continue;
    call.request.clear();
    run_.journal.unsaved.insert(i);
  }
}

void StepCalls::park(std::size_t index, CallDecision::Reason reason) {
  using enum CallDecision::Reason;
  auto& call = records_[index];
  if (reason == compensated)
    stop(Error(Disposition::park, "step " + run_.step.name + " repeats its call " + call.key() +
                                      ", which was compensated; discard its message"));
  if (reason == window_ended) {
    apply(call, CallEvent::not_answered);
    stop(NeedsSettlement(call, "has an unknown result, and its resend window has ended, which `keeps_keys` sets"));
  }
  if (reason == passed_over)
    stop(NeedsSettlement(call, "may have been applied, but the step now makes another call first"));
  stop(NeedsSettlement(call, "has an unknown result, and is repeated after a call that may have reversed it"));
}

std::size_t StepCalls::begin_call(const std::string& request) {
  const auto& cause = run_.cause;
  auto record = new_record(request);
  // Several failures may ask for one compensation, so its calls do not depend on the trigger.
  record.name = run_.part.name() + "\n" + cause.saga_id + "\n" + record.name + "\n" +
                (run_.step.kind == v1::COMPENSATION ? cause.key : trigger()) + "\n" + request;
  for (;;) {  // equal requests take the keys of one chain in turn
    record.name = record.identity = name_uuid(record.name);
    if (std::ranges::contains(records_, record.name, &CallRecord::name)) continue;
    if (const auto index = claim(record)) return *index;
  }
}

CallRecord StepCalls::new_record(const std::string& request) const {
  const auto& calls = run_.journal.calls;
  const auto& scope = run_.scope;
  const auto earlier = std::ranges::count_if(records_, [this](const auto& call) { return is_own(call); });
  // One record of a job stores its command.
  const bool has_command = std::ranges::contains(records_, calls.command, &CallRecord::command);
  return {.saga_id = run_.cause.saga_id,
          .name = name_of_run(run_.step, scope) + run_.cause.request,
          .step = step_name_,
          .aggregate = index_key(run_.cause.key),
          .job = job(),
          .cause_id = run_.cause.id,
          .item = scope.item_text(),
          .position = static_cast<std::uint32_t>(earlier) + 1,
          .request = request,
          .command_hash = calls.command_hash,
          .command = has_command ? "" : calls.command,
          .started_at = run_.now,
          .first_sent_at = run_.now,
          .step_time = step_time_,
          .answer_type = answer_type_};
}

CallRecord StepCalls::commit(const CallRecord& record, bool reopens) {
  CallStart start{.record = record, .reopens = reopens, .retry = run_.journal.calls.retry};
  start.record.expires_at = run_.now + call_retention_without_end;
  // Earlier results commit now, so that a crash in this call does not repeat those calls.
  for (const auto index : std::exchange(run_.journal.unsaved, {}))
    if (records_[index].name != record.name)
      start.earlier.emplace_back(records_[index]).expires_at = start.record.expires_at;
  try {
    auto stored = run_.database.start_call(start);
    // The store keeps the record of another run that has begun this call, or that has committed this job.
    const bool is_overtaken = stored.is_pending() ? stored.first_sent_at != record.first_sent_at
                                                  : stored.job == job() && !run_.journal.calls.may_repeat;
    if (stored.identity == record.identity && is_overtaken)
      throw Error(Disposition::retry, "another run of step " + record.step + " has made its call " + record.key());
    return stored;
  } catch (...) {
    stop_ = std::current_exception();  // the step must not take it for the provider's refusal
    throw;
  }
}

bool StepCalls::is_used_up(const CallRecord& stored, const CallRecord& record) const {
  if (stored.identity != record.identity || stored.is_dismissed()) return true;
  // An orchestrator's resend takes up the concluded call of its command.
  return stored.stage == CallRecord::Stage::concluded && run_.cause.command_key.empty();
}

StepCalls::Index StepCalls::claim(CallRecord record) {
  auto stored = commit(record, false);
  if (is_used_up(stored, record)) return std::nullopt;
  if (stored.is_pending()) claimed_ = records_.size();
  std::tie(stored.job, stored.cause_id, stored.position) = std::tie(record.job, record.cause_id, record.position);
  records_.push_back(std::move(stored));
  return records_.size() - 1;
}

void StepCalls::reach(std::size_t index) {
  run_.journal.reached.insert(index);
  auto& call = records_[index];
  if (call.is_pending()) return;
  call.stage = CallRecord::Stage::pending;
  call.started_at = run_.now;
  call.command_hash = run_.journal.calls.command_hash;
  call.command = run_.journal.calls.command;
  commit(call, true);
}

CallStatus StepCalls::begin_sending(std::size_t index) {
  auto call = records_[index];
  const bool has_just_begun = std::exchange(claimed_, std::nullopt) == index;
  if (has_just_begun) return {CallStatus::State::voided, CallStatus::Source::function};
  // The resend window counts from the first sending that may have been applied, or from an operator's permission.
  const bool opens_window = !call.stands() || call.first_sent_at == TimePoint{};
  if (opens_window) std::tie(call.first_sent_at, call.step_time) = std::tie(run_.now, step_time_);
  if (!call.is_open()) call.started_at = run_.now;
  if (!answer_type_.empty()) call.answer_type = answer_type_;
  const auto before = call.status;
  // The stored record of an unknown call says all that a crash would need. One that is in flight may belong to another
  // run, which the commit finds out.
  const bool is_stored = !opens_window && call.is_unknown() && !call.is_in_flight();
  apply(call, CallEvent::sent);
  if (!is_stored && !commit(call, false).is_pending())
    stop(Error(Disposition::retry, "another run of step " + call.step + " has ended its call " + call.key()));
  records_[index] = std::move(call);
  return before;
}

std::optional<std::string> StepCalls::send(std::size_t index, CallStatus before, const Function& function,
                                           const detail::CallTerms& terms) {
  const auto outer = std::exchange(current_, index);
  is_resend_ = before.state == CallStatus::State::unknown;
  const auto end_with = [&](CallEvent event, std::optional<std::string> answer) {
    current_ = outer;
    records_[index].status = before;
    apply(records_[index], event, std::move(answer));
    run_.journal.unsaved.insert(index);
  };
  // A call that is sent at most once gets a substitute for an answer that is lost.
  const auto give_up = [&](std::string_view answer) {
    if (const auto* log = run_.part.step_log())
      log->warn("the call " + records_[index].key() + (is_resend_ ? " was interrupted" : " got no clear answer") +
                    ", and is sent at most once; `quadrille calls list` shows it until it is dismissed",
                {.saga = run_.cause.saga_id, .step = run_.step.name});
    end_with(CallEvent::answered, std::string(answer));
    return records_[index].answer;
  };
  if (terms.answer_if_lost && is_resend_) return give_up(*terms.answer_if_lost);
  try {
    auto answer = function(records_[index].key());
    const bool is_kept = terms.keeps_any_size || (answer && answer->size() <= max_answer_bytes);
    end_with(CallEvent::answered, is_kept ? answer : std::nullopt);
    return answer;
  } catch (...) {
    const bool is_own_error = has_own_error();
    const auto thrown = is_own_error ? Thrown::other : current_thrown();
    const bool is_unknown = thrown == Thrown::unknown || thrown == Thrown::other;
    if (terms.answer_if_lost && is_unknown && !is_own_error) return give_up(*terms.answer_if_lost);
    end_with(is_unknown ? CallEvent::not_answered : CallEvent::not_applied, {});
    throw;
  }
}

void StepCalls::step_returned() const {
  if (stop_) std::rethrow_exception(stop_);
  if (has_caught_error()) providers_.note_step_went_on();
}

void StepCalls::call_threw() { run_.journal.has_call_failed_for_now = !stop_ && !is_an_answer(current_thrown()); }

void StepCalls::step_threw(bool by_effect) {
  if (stop_) std::rethrow_exception(stop_);
  for (const auto& [index, error] : errors_)
    if (error == std::current_exception()) note_uncaught_error(index);

  const auto own_verdict = by_effect ? Thrown::other : current_thrown();
  const bool runs_command = run_.step.start == contract::Start::command;
  // A refused command never runs again, so nothing will record its answered calls.
  if (runs_command && own_verdict == Thrown::park)
    for (auto& call : records_)
      if (call.is_open() && call.has_answer()) abandon(call, run_.now);
  // A query that asks to run later is polling. A provider's own 429 is no such request, and a command never runs
  // again by itself.
  const bool asks_again = current_thrown() == Thrown::not_yet || (!by_effect && is_handling_retry_after());
  if (asks_again && !runs_command) mark_polls();

  auto& outage = run_.journal.outage;
  if (auto current = providers_.current_outage()) outage = std::move(current);
  if (outage) run_.part.outages().note_reaction(outage->provider, run_.step.name, Outages::Reaction::waits);
  // After the step's own refusal or NotYet, a pause or an outage, the next attempt may be hours away. Other work on the
  // aggregate must not wait for that.
  const bool may_wait_long = is_an_answer(own_verdict) || is_handling_retry_after() || outage;
  if (may_wait_long) run_.journal.let_others_pass(run_.now);
}

void StepCalls::note_uncaught_error(std::size_t index) {
  auto& call = records_[index];
  const auto journal = own_calls();
  if (const auto later = later_call(journal, call, false); later && replayed_.contains(index))
    stop(NeedsSettlement(*journal[*later].record,
                         "was made after an earlier call failed, and the retry does not catch that failure, which is "
                         "replayed as quadrille::Error"));
  if (call.thrown == Thrown::park && !is_about_configuration()) call.answer = refusal_mark;
  call.thrown = Thrown::nothing;
}

void StepCalls::mark_polls() {
  if (run_.step.kind != v1::QUERY) return;
  for (auto& call : records_) {
    const bool has_stored_answer = call.has_answer() && call.answer;
    if (is_own(call) && has_stored_answer) call.thrown = Thrown::not_yet;
  }
}

bool StepCalls::has_caught_error() const {
  return std::ranges::any_of(errors_, [this](const auto& error) { return !records_[error.first].has_answer(); });
}

bool StepCalls::is_plain_refusal(std::span<const contract::EventType* const> events) const {
  const auto is_success = [this](const std::string& event) { return !run_.part.event_type(event).failure; };
  if (events.empty() || !std::ranges::all_of(events, &contract::EventType::failure)) return false;
  return may_be_undone(run_.step) && std::ranges::any_of(run_.step.emits(), is_success);
}

std::vector<std::string> StepCalls::step_emits(std::span<const contract::EventType* const> events) {
  run_.journal.has_refused |= std::ranges::any_of(events, &contract::EventType::failure);
  if (has_caught_error()) list_after_caught_error(events);
  std::vector<std::string> keys;
  if (!is_plain_refusal(events)) return keys;
  for (const auto index : unreversed_) {
    run_.journal.undecided.insert(index);
    keys.push_back(records_[index].key());
  }
  return keys;
}

void StepCalls::list_after_caught_error(std::span<const contract::EventType* const> events) {
  auto& listed = run_.journal.undecided;
  if (run_.step.kind == v1::COMPENSATION) {
    const auto leaves_work_open = [this](const auto* event) { return run_.step.leaves_open(*event); };
    if (std::ranges::any_of(events, leaves_work_open)) return;
    for (const auto& [index, error] : errors_)
      if (!records_[index].has_answer()) listed.insert(index);
  } else if (std::ranges::any_of(events, &contract::EventType::failure)) {
    for (std::size_t i = 0; i < records_.size(); ++i)
      if (is_own(records_[i]) && records_[i].stands()) listed.insert(i);
  }
}

void StepCalls::admit_before_start(const std::string& provider, std::string_view request) {
  const auto is_made = [&, stored = stored_request(request)](const CallRecord& call) {
    return is_own(call) && call.stands() && call.request == stored;
  };
  if (run_.cause.is_scenario || std::ranges::any_of(records_, is_made)) return;
  providers_.admit_early(provider);
}

void StepCalls::reach_provider(const std::string& provider, const std::function<void()>& request) {
  if (provider.empty() || run_.cause.is_scenario) return request();
  providers_.send(provider, request, {.was_uncaught = is_within_call() && was_uncaught_, .is_own_error = [this] {
                                        return has_own_error();
                                      }});
}

bool StepCalls::has_open_call() const {
  return std::ranges::any_of(records_, [this](const CallRecord& call) { return is_own(call) && call.is_open(); });
}

void StepCalls::withdraw(const WaitingMessage& retry, const std::function<Withdrawn()>& function) {
  auto& journal = run_.journal;
  const auto earlier_calls = journal.reached;
  const auto earlier_answers = unreversed_;
  auto how = function();
  unreversed_ = earlier_answers;  // the step's own refusal does not have to reverse these calls
  const bool is_retry = run_.cause.withdraws;
  // A provider refuses to withdraw what has ended meanwhile, which needs no operator.
  if (is_retry && how == Withdrawn::refused)
    run_.database.read([&](Transaction& transaction) {
      if (has_proof_of_result(transaction, run_.cause.id)) how = Withdrawn::done;
    });

  OwedWithdrawal owed{.retry = retry, .calls = {}, .is_retried = how == Withdrawn::later};
  std::ranges::set_difference(journal.reached, earlier_calls, std::inserter(owed.calls, owed.calls.end()));
  const Index refused = how == Withdrawn::refused && !owed.calls.empty() ? *owed.calls.rbegin() : Index();
  if (is_retry) owed.calls.merge(reach_unneeded_calls());
  for (const auto index : owed.calls) errors_.erase(index);
  if (!owed.is_retried) end_calls_of_withdrawal(owed.calls, refused);
  journal.withdrawals.push_back(std::move(owed));
}

std::set<std::size_t> StepCalls::reach_unneeded_calls() {
  std::set<std::size_t> unneeded;
  for (std::size_t i = 0; i < records_.size(); ++i)
    if (is_own(records_[i]) && run_.journal.reached.insert(i).second) unneeded.insert(i);
  return unneeded;
}

void StepCalls::end_calls_of_withdrawal(const std::set<std::size_t>& calls, Index refused) {
  for (const auto index : calls) {
    if (index == refused)
      run_.journal.undecided.insert(index);
    else if (!records_[index].has_answer())
      apply(records_[index], CallEvent::only_read);
  }
}

void StepCalls::close_withdrawal() {
  run_.database.write(
      [cause = run_.cause, name = withdrawal_of(run_.step.finishes), now = run_.now](Transaction& transaction) {
        if (has_proof_of_result(transaction, cause.id)) throw Contention("another notice has brought the result");
        auto calls = transaction.calls().of_saga(cause.saga_id, name, index_key(cause.key));
        std::erase_if(calls, [&](const CallRecord& call) { return call.cause_id != cause.id; });
        // The result says nothing about a further call, such as a mail whose answer was lost. An unknown call is taken
        // for the withdrawal itself only if it is the first one, and no other has an answer.
        const bool has_answer = std::ranges::any_of(calls, &CallRecord::has_answer);
        auto first_unknown = std::numeric_limits<std::uint32_t>::max();
        for (const auto& call : calls)
          if (call.is_unknown()) first_unknown = std::min(first_unknown, call.position);
        const auto is_settled_by_result = [&](const CallRecord& call) {
          if (!call.is_abandoned()) return false;
          return !call.is_unknown() || (!has_answer && call.position == first_unknown);
        };
        std::erase_if(calls, std::not_fn(is_settled_by_result));
        // A call that is handed over is no longer listed for an operator.
        for (auto& call : calls) {
          call.handed_over = true;
          call.expires_at = now + call_retention;
        }
        if (!calls.empty()) transaction.calls().put(calls);
        transaction.idempotency().put({{proof_of_result(cause.id), {.status = 200}}}, call_retention_without_end);
      });
}

/// A request that is too long ends with a hash, so that it still differs from others.
std::string StepCalls::stored_request(std::string_view request) {
  constexpr std::size_t max_bytes = 1024;
  constexpr std::size_t digits = 16;
  if (request.size() <= max_bytes) return std::string(request);
  return std::string(request.substr(0, max_bytes - digits)) + sha256(request).substr(0, digits);
}

const std::string& StepCalls::job() const {
  return run_.journal.calls.job.empty() ? run_.cause.id : run_.journal.calls.job;
}

std::string StepCalls::trigger() const {
  if (!run_.cause.command_key.empty()) return run_.cause.command_key;
  return run_.step.start == contract::Start::command ? job() + run_.journal.calls.command_hash : run_.cause.id;
}

bool StepCalls::is_own(const CallRecord& call) const {
  return call.step == step_name_ && call.saga_id == run_.cause.saga_id && call.job == job();
}

std::vector<KnownCall> StepCalls::own_calls() const {
  std::vector<KnownCall> calls;
  for (std::size_t i = 0; i < records_.size(); ++i)
    if (is_own(records_[i]))
      calls.push_back({&records_[i], run_.journal.reached.contains(i), run_.journal.left_out.contains(i)});
  return calls;
}

}  // namespace quadrille::runtime
