#include "runtime/calls/step_calls.hpp"

#include "core/key.hpp"
#include "core/sha256.hpp"
#include "core/uuid.hpp"
#include "quadrille/outside.hpp"
#include "runtime/calls/past_calls.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

[[noreturn]] void replay_error(const CallRecord& call) {
  using Thrown = CallRecord::Thrown;
  const auto with_text = [&](auto error) {
    static_cast<Error&>(error) = Error(error.disposition(), call.answer.value_or(""), error.reason_class());
    return error;
  };
  if (call.thrown == Thrown::unknown || call.thrown == Thrown::other) throw with_text(Unknown(""));
  if (call.thrown == Thrown::not_yet) throw with_text(NotYet(""));
  throw Error(call.thrown == Thrown::retry ? Disposition::retry : Disposition::park, call.answer.value_or(""));
}

}  // namespace

StepCalls::StepCalls(const Run& run) : run_(run) {
  for (const auto& call : records_)
    if (call.is_exact() && call.stands() && call.job == job()) step_time_ = call.step_time;
}

void StepCalls::prepare(std::string answer_type) {
  if (stop_) std::rethrow_exception(stop_);
  run_.database.before_outside_call();
  answer_type_ = std::move(answer_type);
}

std::optional<std::string> StepCalls::call(std::string_view full_request, const Function& function) {
  if (current_)
    stop(Error(Disposition::park,
               "step " + run_.step.name + " makes a call within a call; make them one after the other",
               ReasonClass::technical));
  require_answers(true);
  const auto request = stored_request(full_request);
  const auto replays = [&](const CallRecord& call) {
    return call.is_exact() && call.thrown != Thrown::nothing && successor(call, false);
  };
  const auto is_it = [&](const auto& call) {
    return call.request == request && (call.status != Status::dismissed || replays(call));
  };
  auto known = find(true, [&](const auto& call) {
    return is_it(call) && !call.has_answer() && (call.is_unknown() || !successor(call, true));
  });
  if (known && successor(records_[*known], true))
    stop(needs_operator(records_[*known],
                        "has an unknown result, and is repeated after a call that may have reversed it"));
  if (!known) known = find(false, is_it);
  const auto is_dismissed = [&](const auto& call) {
    return call.request == request && call.status == Status::dismissed;
  };
  const bool is_new = !known || (!records_[*known].stands() && !replays(records_[*known]) &&
                                 records_[*known].first_sent_at != TimePoint{});
  const auto passed = find(false, [](const auto& call) { return call.stands() && call.status != Status::confirmed; });
  if (is_new && !find(false, is_dismissed)) {
    if (passed)
      stop(needs_operator(records_[*passed], "may have been applied, but the step now makes another call first"));
    // This call takes the place of the dismissed ones, so they cannot be made past it.
    while (const auto old = find(
               false, [](const auto& call) { return call.status == Status::dismissed && !call.request.empty(); })) {
      records_[*old].request.clear();
      run_.journal.unsaved.insert(*old);
    }
  }
  const auto index = known ? *known : begin_call(request);
  if (records_[index].handed_over)
    stop(Error(Disposition::park, "step " + run_.step.name + " repeats its call " + records_[index].key() +
                                      ", which was compensated; discard its message"));
  reach(index);
  if (records_[index].has_answer() && records_[index].answer) {
    records_[index].thrown = Thrown::nothing;
    run_.journal.reused += " " + records_[index].key();
    return records_[index].answer;
  }
  try {
    if (replays(records_[index])) replay_error(records_[*replayed_.insert(index).first]);
    records_[index].thrown = Thrown::nothing;
    return send(index, begin_sending(index, may_resend(records_[index])), function);
  } catch (const std::exception& error) {
    if (auto& call = records_[index]; !stop_ && call.is_exact() && !call.has_answer()) {
      call.thrown = classify_thrown();
      call.answer = std::string(error.what()).substr(0, max_answer_bytes);
      errors_[index] = std::current_exception();
    }
    throw;
  }
}

StepCalls::Index StepCalls::successor(const CallRecord& call, bool reached) const {
  return find(reached, [&](const CallRecord& later) { return later.stands() && later.position > call.position; });
}

std::size_t StepCalls::begin_call(const std::string& request) {
  const auto& cause = run_.cause;
  auto record = new_record(request);
  // Several failures may ask for one compensation, so its calls do not depend on the trigger.
  record.name = run_.part.name() + "\n" + cause.saga_id + "\n" + record.name + "\n" +
                (run_.step.kind == v1::COMPENSATION ? cause.key : trigger()) + "\n" + request;
  for (;;) {  // equal requests take the keys of one chain in turn
    record.name = record.identity = name_uuid(record.name);
    if (std::ranges::count(records_, record.name, &CallRecord::name) > 0) continue;
    if (const auto index = claim(record)) return *index;
  }
}

CallRecord StepCalls::new_record(const std::string& request) const {
  const auto& calls = run_.journal.calls;
  const auto scope = Scope::of(run_.cause.traceparent);
  const auto earlier = std::ranges::count_if(records_, [this](const auto& call) { return is_own(call); });
  const bool has_command = std::ranges::count(records_, calls.command, &CallRecord::command) > 0;
  return {.saga_id = run_.cause.saga_id,
          .name = first_call_name(run_.step, scope) + run_.cause.request,
          .step = run_.step.name,
          .aggregate = index_key(run_.cause.key),
          .job = job(),
          .cause_id = run_.cause.id,
          .item = scope.item_text(),
          .version = run_.version,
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
  CallStart start{.record = record, .reopens = reopens, .timer = run_.journal.calls.timer};
  start.record.expires_at = run_.now + call_retention_without_end;
  // Earlier results commit now, so that a crash in this call does not repeat those calls.
  for (const auto index : std::exchange(run_.journal.unsaved, {}))
    if (records_[index].name != record.name)
      start.earlier.emplace_back(records_[index]).expires_at = start.record.expires_at;
  try {
    auto stored = run_.database.start_call(start);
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

StepCalls::Index StepCalls::claim(CallRecord record) {
  auto stored = commit(record, false);
  const bool is_over =
      stored.status == Status::dismissed ||
      (!record.is_exact() && stored.thrown == Thrown::park && stored.command_hash.empty()) ||
      (record.is_exact() && stored.stage == CallRecord::Stage::concluded && run_.cause.command_key.empty());
  if (stored.identity != record.identity || is_over) return std::nullopt;
  if (stored.is_pending()) claimed_ = records_.size();
  std::tie(stored.job, stored.cause_id, stored.position) = std::tie(record.job, record.cause_id, record.position);
  records_.push_back(std::move(stored));
  return records_.size() - 1;
}

void StepCalls::reach(std::size_t index) {
  run_.journal.reached.insert(index);
  auto& call = records_[index];
  if (std::exchange(call.stage, CallRecord::Stage::pending) == CallRecord::Stage::pending) return;
  call.started_at = run_.now;
  call.command_hash = run_.journal.calls.command_hash;
  call.command = run_.journal.calls.command;
  commit(call, true);
}

bool StepCalls::may_resend(const CallRecord& call) const {
  const auto window = run_.step.resend_within.value_or(std::chrono::hours(call.is_exact() ? 5 : 23));
  return !call.stands() || call.first_sent_at == TimePoint{} || window.count() < 0 ||
         std::max(run_.now, call.first_sent_at) < call.first_sent_at + window;
}

StepCalls::Status StepCalls::begin_sending(std::size_t index, bool is_allowed) {
  auto call = records_[index];
  if (std::exchange(claimed_, std::nullopt) == index)
    return call.position <= call.shared ? Status::unknown : Status::failed;
  if (!is_allowed) {
    apply(records_[index], CallEvent::not_answered);
    stop(needs_operator(call, "has an unknown result, and its resend window has ended"));
  }
  const bool opens_window = !call.stands() || call.first_sent_at == TimePoint{};
  if (opens_window) std::tie(call.first_sent_at, call.step_time) = std::tie(run_.now, step_time_);
  if (!call.is_open()) call.started_at = run_.now;
  if (!answer_type_.empty()) call.answer_type = answer_type_;
  const auto before = call.status;
  apply(call, CallEvent::sent);
  // The stored record of an unknown call says all that a crash would need.
  if ((opens_window || before != Status::unknown) && !commit(call, false).is_pending())
    stop(Error(Disposition::retry, "another run of step " + call.step + " has ended its call " + call.key()));
  records_[index] = std::move(call);
  return before;
}

std::optional<std::string> StepCalls::send(std::size_t index, Status before, const Function& function) {
  const auto outer = std::exchange(current_, index);
  const auto end_with = [&](CallEvent event, std::optional<std::string> answer) {
    current_ = outer;
    records_[index].status = before;
    apply(records_[index], event, std::move(answer));
    run_.journal.unsaved.insert(index);
  };
  try {
    auto answer = function(records_[index].key());
    end_with(CallEvent::answered, answer && answer->size() <= max_answer_bytes ? answer : std::nullopt);
    return answer;
  } catch (...) {
    // An error of the database or of the runtime, within the function, says nothing about the provider.
    const auto thrown = stop_ || run_.database.has_failed() ? Thrown::other : classify_thrown();
    end_with(thrown == Thrown::unknown || thrown == Thrown::other ? CallEvent::not_answered : CallEvent::not_applied,
             {});
    throw;
  }
}

void StepCalls::step_returned() {
  if (stop_) std::rethrow_exception(stop_);
}

void StepCalls::step_threw(bool by_effect) {
  if (stop_) std::rethrow_exception(stop_);
  for (const auto& [index, error] : errors_) {
    if (error != std::current_exception()) continue;
    if (const auto later = successor(records_[index], false); later && replayed_.contains(index))
      stop(needs_operator(records_[*later],
                          "has followed an error, whose replay as quadrille::Error the step does not catch"));
    records_[index].thrown = Thrown::nothing;  // the step has not caught it
  }
  const auto thrown = by_effect ? Thrown::other : classify_thrown();
  if (thrown == Thrown::park && run_.step.start == contract::Start::command)
    for (auto& call : records_)
      if (call.is_open() && call.has_answer()) abandon(call, run_.now);  // the command is refused
  if (thrown == Thrown::park || thrown == Thrown::not_yet) run_.journal.let_others_pass(run_.now);
}

void StepCalls::stop_for(std::vector<CallRecord> calls, const std::string& why) {
  for (auto& call : calls) {
    call.expires_at = run_.now + call_retention_without_end;
    stop_ = std::make_exception_ptr(needs_operator(call, why));
    static_cast<void>(run_.database.start_call({.record = call, .reopens = true}));
  }
  if (stop_) std::rethrow_exception(stop_);
}

StepCalls::Thrown StepCalls::classify_thrown() try { throw; } catch (const Unknown&) {
  return Thrown::unknown;
} catch (const NotYet&) {
  return Thrown::not_yet;
} catch (const Error& error) {
  return error.disposition() == Disposition::park ? Thrown::park : Thrown::retry;
} catch (...) {
  return Thrown::other;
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
  return call.step == run_.step.name && call.saga_id == run_.cause.saga_id && call.job == job();
}

StepCalls::Index StepCalls::find(bool reached, const std::function<bool(const CallRecord&)>& matches) const {
  for (std::size_t i = 0; i < records_.size(); ++i)
    if (is_own(records_[i]) && run_.journal.reached.contains(i) == reached && matches(records_[i])) return i;
  return std::nullopt;
}

}  // namespace quadrille::runtime
