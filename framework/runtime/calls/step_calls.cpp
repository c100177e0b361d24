#include "runtime/calls/step_calls.hpp"

#include "core/key.hpp"
#include "core/sha256.hpp"
#include "quadrille/outside.hpp"
#include "runtime/calls/past_calls.hpp"
#include "runtime/steps/failure.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A step that keeps throwing after an answer may be waiting for another one, as after a status 503 that it got as a
/// number. From this many failures on the provider is asked again, under the same key.
constexpr std::uint32_t max_rejections = 3;

enum class Thrown : std::uint8_t { unknown, not_yet, refusal, fault, retry, unexpected };

Thrown classify_thrown() {
  try {
    throw;
  } catch (const Unknown&) {
    return Thrown::unknown;
  } catch (const NotYet&) {
    return Thrown::not_yet;
  } catch (const Error& error) {
    if (error.disposition() == Disposition::retry) return Thrown::retry;
    return error.reason_class() == ReasonClass::business ? Thrown::refusal : Thrown::fault;
  } catch (...) {
    return Thrown::unexpected;
  }
}

bool has_usable_answer(const CallRecord& call, const std::string& request, std::uint64_t basis) {
  if (!call.answer || call.handed_over) return false;
  if (call.status == CallRecord::Status::confirmed) return true;
  // Without a description, only the same state shows that the step means the same call.
  return call.status == CallRecord::Status::answered && call.rejections < max_rejections && call.request == request &&
         (!request.empty() || call.version == basis);
}

bool describes_another(const CallRecord& call, const std::optional<std::string>& request) {
  return request && !call.request.empty() && call.request != *request;
}

/// An operator or a declining command may have reversed a dismissed call, and the provider would repeat its old answer.
/// Only a step that is still being tried makes the same request under its key.
bool is_spent(const CallRecord& call, const std::optional<std::string>& request) {
  return call.status == CallRecord::Status::dismissed && (!call.is_pending() || describes_another(call, request));
}

/// The first idempotency key of the saga that a request names. Empty if there is none.
std::string_view key_in(std::string_view request, const std::string& saga_id) {
  request.remove_prefix(std::min(request.find(saga_id + ":"), request.size()));
  return request.substr(0, request.find_first_of(" \t\n\"',;&/)]}", saga_id.size()));
}

/// A request that is too long ends with a hash, so that it still differs from others.
std::string stored_request(std::string_view request) {
  constexpr std::size_t digits = 16;
  if (request.size() <= StepCalls::max_request_bytes) return std::string(request);
  return std::string(request.substr(0, StepCalls::max_request_bytes - digits)) + sha256(request).substr(0, digits);
}

/// Passes on what is known of a call that is no longer pending to the attempt that makes it again.
void take_up(const CallRecord& earlier, CallRecord& call) {
  if (earlier.handed_over) return;
  if (earlier.status == CallRecord::Status::confirmed) {
    call.status = earlier.status;
    call.answer = earlier.answer;
  } else if (earlier.status == CallRecord::Status::answered || earlier.is_unknown()) {
    call.status = CallRecord::Status::unknown;
  }
}

}  // namespace

const std::string& StepCalls::job() const {
  return run_.journal.calls.job.empty() ? run_.cause.id : run_.journal.calls.job;
}

bool StepCalls::is_own(const CallRecord& record) const {
  return record.step == run_.step.name && record.saga_id == run_.cause.saga_id && record.job == job();
}

std::string StepCalls::key() {
  run_.database.before_outside_call();
  if (const auto known = current_ ? current_ : first_) return records_[*known].key();
  const auto earlier = match(std::nullopt);
  const auto index = earlier ? *earlier : begin_new("");
  if (earlier && !records_[index].is_open()) begin_again(index);
  bare_ = index;
  return records_[index].key();
}

std::optional<std::string> StepCalls::call(std::string_view full_request, const Function& function, bool replayable) {
  run_.database.before_outside_call();
  const auto request = stored_request(full_request);
  const auto bare = std::exchange(bare_, std::nullopt);
  const auto earlier = bare ? bare : match(request);
  const auto index = earlier ? *earlier : begin_new(request);
  if (!records_[index].is_pending() && records_[index].status == Status::confirmed) begin_again(index);
  if (replayable && has_usable_answer(records_[index], request, basis_)) return learn(records_[index].answer);
  if (records_[index].request.empty() || before_ == Status::failed) records_[index].request = request;
  if (!request.empty() && std::exchange(records_[index].handed_over, false))
    records_[index].status = Status::failed;  // made again after its compensation, it is open work again
  if (records_[index].status != Status::started) begin_again(index);

  const auto before = before_;
  const auto outer = std::exchange(current_, index);
  try {
    auto answer = function(records_[index].key());
    current_ = outer;
    records_[index].status = Status::answered;
    records_[index].answer = answer && answer->size() <= max_answer_bytes ? answer : std::nullopt;
    return learn(std::move(answer));
  } catch (...) {
    current_ = outer;
    learn("\nthrown " + current_failure("").reason);
    const auto thrown = classify_thrown();
    // An error of this attempt says nothing about an earlier one.
    records_[index].status = thrown == Thrown::unknown || thrown == Thrown::unexpected ? Status::unknown : before;
    throw;
  }
}

std::optional<std::string> StepCalls::learn(std::optional<std::string> answer) {
  constexpr std::size_t digits = 15;  // fits a bigint
  basis_ = std::stoull(sha256(std::to_string(basis_) + "\n" + answer.value_or("")).substr(0, digits), nullptr, 16);
  return answer;
}

std::optional<std::size_t> StepCalls::closest_record(const std::optional<std::string>& request) const {
  const auto likeness = [&](const CallRecord& call) {
    return is_spent(call, request) ? 0 : !request || call.request == *request ? 2 : call.version == basis_ ? 1 : 0;
  };
  const auto& saga_id = run_.cause.saga_id;
  std::optional<std::size_t> found;
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const auto& record = records_[i];
    if (!is_own(record) || run_.journal.reached.contains(i)) continue;
    if (replaced_.contains(i) && (record.request != request || is_spent(record, request))) continue;
    // The list of calls to reverse changes when an operator settles one, so a reversal has no fixed position.
    if (run_.step.kind == v1::COMPENSATION && describes_another(record, request) &&
        key_in(record.request, saga_id) != key_in(request.value_or(""), saga_id))
      continue;
    if (!found || likeness(record) > likeness(records_[*found])) found = i;
  }
  return found;
}

void StepCalls::check_replacement() const {
  const bool edited = run_.journal.calls.edited;
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const auto& call = records_[i];
    if (!is_own(call) || !may_stand(call) || run_.journal.reached.contains(i) || replaced_.contains(i)) continue;
    // An answer can differ in every attempt, so each attempt would add a call. A first call follows only the state.
    if (edited || (call.status != Status::confirmed && (call.is_open() || last_)))
      throw Error(Disposition::park,
                  std::string(edited ? "the edit" : "a new state or answer") + " changes the call " + call.key() +
                      ", which the provider may have applied; reverse it there if necessary, and run `quadrille calls "
                      "settle`",
                  ReasonClass::business);
  }
}

std::optional<std::size_t> StepCalls::match(const std::optional<std::string>& request) {
  if (request && displaced_.contains(*request))
    throw Error(Disposition::park,
                "step " + run_.step.name +
                    " makes its outside calls in another order than in its earlier attempt, so their keys do not fit; "
                    "check them at the provider, and make the step's calls depend on its trigger alone",
                ReasonClass::technical);
  const auto found = closest_record(request);
  if (!found) return std::nullopt;
  const auto& record = records_[*found];
  const bool differs = describes_another(record, request);
  // Under the same trigger, state and earlier answers, the request differs only in passing, as by a timestamp.
  const bool is_another_call = differs && (run_.journal.calls.edited || record.version != basis_);
  const bool is_query = run_.step.kind == v1::QUERY;
  if (is_spent(record, request) || (is_another_call && (is_query || may_stand(record) || !record.is_pending()))) {
    if (!is_query) check_replacement();
    replaced_.insert(*found);  // a new call takes its place, because the provider may remember its key
    return std::nullopt;
  }
  if (differs && (record.is_open() || record.is_unknown() || record.status == Status::confirmed))
    displaced_.insert(record.request);
  before_ = record.is_unknown() ? Status::unknown : record.status;
  reach(*found);
  return found;
}

void StepCalls::reach(std::size_t index) {
  run_.journal.reached.insert(index);
  if (last_ && records_[*last_].status == Status::answered) records_[*last_].rejections = 0;  // the step has gone on
  last_ = index;
  if (!first_) first_ = index;
}

std::size_t StepCalls::begin_new(const std::string& request) {
  const auto& cause = run_.cause;
  const auto scope = Scope::of(cause.traceparent);
  const auto name = first_call_name(run_.step, scope) + cause.request;
  const auto position =
      static_cast<std::uint32_t>(std::ranges::count_if(records_, [this](const auto& call) { return is_own(call); })) +
      1;
  const bool has_command = std::ranges::any_of(
      records_, [this](const auto& call) { return is_own(call) && call.command == run_.journal.calls.command; });
  CallRecord record{.saga_id = cause.saga_id,
                    .name = name,
                    .identity = sha256(name + "\n" + trigger_of(request, position)).substr(0, 16),
                    .step = run_.step.name,
                    .aggregate = index_key(cause.key),
                    .job = job(),
                    .cause_id = cause.id,
                    .item = scope.item_text(),
                    .version = basis_,
                    .position = position,
                    .shared = shared_positions(),
                    .request = request,
                    .command_hash = run_.journal.calls.command_hash,
                    .command = has_command ? "" : run_.journal.calls.command,
                    .started_at = run_.now,
                    .expires_at = run_.now + call_retention_without_end};
  if (position > 1 || reverses_listed_call(request) || first_key_is_used(name) || !commit_start(record)) {
    record.name += CallRecord::further + record.identity;
    while (!commit_start(record)) {  // a dismissed call has this key
      record.identity = sha256(record.identity).substr(0, record.identity.size());
      record.name = name + CallRecord::further + record.identity;
    }
  }
  before_ = position <= record.shared || record.status != Status::started ? Status::unknown : Status::failed;
  records_.push_back(std::move(record));
  reach(records_.size() - 1);
  return records_.size() - 1;
}

void StepCalls::begin_again(std::size_t index) {
  auto record = records_[index];
  if (!record.is_open()) record.started_at = run_.now;
  record.status = Status::started;
  record.version = basis_;
  record.expires_at = run_.now + call_retention_without_end;
  if (std::exchange(record.stage, Stage::pending) != Stage::pending) {
    record.rejections = 0;
    record.command_hash = run_.journal.calls.command_hash;
    record.command = run_.journal.calls.command;
  }
  // The stored record of an open, unknown call says all that a crash would need.
  if (records_[index].status != Status::unknown || !records_[index].is_pending())
    static_cast<void>(commit_start(record));
  records_[index] = std::move(record);
}

std::string StepCalls::trigger_of(const std::string& request, std::uint32_t position) {
  const auto& cause = run_.cause;
  if (run_.step.kind != v1::COMPENSATION) {
    const auto trigger =
        run_.step.start == contract::Start::command ? job() + run_.journal.calls.command_hash : cause.id;
    return (cause.command_key.empty() ? trigger : cause.command_key) + "\n" + std::to_string(position);
  }
  // The list of calls can be shorter or longer after a restore, so the key must not depend on the position.
  if (reverses_listed_call(request))
    return request + "\n" + std::to_string(std::ranges::count_if(records_, [&](const CallRecord& call) {
             return is_own(call) && call.request == request;
           }));
  // Several failures may ask for one compensation. The same request about the same calls is then the same call.
  std::size_t undone = 0;
  for (const auto& step : run_.part.declared().steps)
    if (step.compensated_by == run_.step.name)
      run_.database.read(
          [&](Transaction& transaction) { undone += past_calls(run_.part, transaction, step, cause).size(); });
  return cause.key + "\n" + std::to_string(undone) + "\n" + std::to_string(position) + "\n" + request;
}

bool StepCalls::reverses_listed_call(const std::string& request) const {
  return run_.step.kind == v1::COMPENSATION &&
         std::ranges::any_of(listed_keys_, [&](const auto& key) { return request.find(key) != std::string::npos; });
}

std::uint32_t StepCalls::shared_positions() {
  constexpr std::uint32_t all = 1'000'000;
  constexpr std::chrono::seconds fresh{10};
  const auto& cause = run_.cause;
  bool key_may_change = run_.step.start == contract::Start::any_of;
  for (const auto& record : records_) {
    if (is_own(record) && record.shared > 0) return record.shared;
    key_may_change |= is_own(record);
  }
  if (run_.journal.calls.interrupted_without_journal) return all;
  // An operator's retry counts attempts from the start.
  const bool may_be_retry =
      cause.attempt > 1 || (key_may_change && cause.recorded_at && run_.now > *cause.recorded_at + fresh);
  std::uint32_t count = 0;
  if (may_be_retry)
    run_.database.read([&](Transaction& transaction) { count = calls_without_journal(transaction, run_.step, cause); });
  return count;
}

bool StepCalls::first_key_is_used(const std::string& name) {
  if (run_.step.start != contract::Start::any_of || run_.step.kind == v1::COMPENSATION || run_.version == 0)
    return false;
  // The run for another trigger may have no call record.
  bool used = false;
  run_.database.read([&](Transaction& transaction) {
    for (const auto& call : past_calls(run_.part, transaction, run_.step, run_.cause))
      used |= call.name == name && call.cause_id != run_.cause.id && run_.cause.command_key.empty();
  });
  return used;
}

bool StepCalls::commit_start(CallRecord& record) {
  const auto& job_calls = run_.journal.calls;
  CallStart start{.record = record, .timer = job_calls.timer};
  // The previous answer commits now, so that a crash in this call does not repeat that one.
  for (auto index = run_.journal.reached.rbegin(); index != run_.journal.reached.rend() && start.earlier.empty();
       ++index)
    if (const auto& earlier = records_[*index]; earlier.name != record.name) {
      start.earlier.push_back(earlier);
      start.earlier.back().expires_at = record.expires_at;
    }
  const auto stored = run_.database.start_call(start);
  if (stored.identity != record.identity) return false;
  if (stored.is_pending()) return true;
  if (stored.job == record.job && !job_calls.may_repeat)
    throw Error(Disposition::retry, "another instance has committed step " + record.step);
  if (is_spent(stored, record.request)) return false;
  take_up(stored, record);
  static_cast<void>(run_.database.start_call({.record = record, .reopens = true}));
  return true;
}

void StepCalls::step_returned() {
  if (bare_ && records_[*bare_].is_unknown()) records_[*bare_].status = Status::answered;
}

void StepCalls::decline() {
  for (std::size_t i = 0; i < records_.size(); ++i) {
    auto& record = records_[i];
    if (!is_own(record) || !record.has_answer() || !record.is_pending()) continue;
    if (run_.journal.reached.contains(i)) {
      record.status = Status::dismissed;
      record.stage = Stage::concluded;
      record.rejections = 0;
    } else {
      abandon(record, run_.now);
    }
  }
}

void StepCalls::step_threw(bool by_effect) {
  const auto thrown = classify_thrown();
  const bool declines = thrown == Thrown::refusal && !by_effect && run_.step.start == contract::Start::command;
  if (bare_) {
    // The step has made the call itself, so it may have been applied whatever the step has thrown.
    auto& bare = records_[*bare_];
    bare.status = thrown == Thrown::unknown ? Status::unknown : before_;
    if (bare.status == Status::failed && declines) bare.status = Status::answered;
    if (bare.status == Status::failed && run_.step.kind != v1::QUERY) bare.rejections = max_rejections;
  }
  if (declines) return decline();
  if (thrown == Thrown::not_yet && !by_effect) run_.journal.let_others_pass(run_.part, run_.now);
  if (!last_ || bare_) return;
  auto& record = records_[*last_];
  const auto reject = [this](CallRecord& call) {
    call.status = Status::failed;
    if (run_.step.kind == v1::QUERY) call.rejections = 0;  // it leaves nothing to undo
  };
  if (thrown == Thrown::refusal || thrown == Thrown::fault || thrown == Thrown::not_yet) {
    // The next attempt comes after a change, or after an operator. An earlier answer, such as a token, may be stale
    // then.
    for (const auto index : run_.journal.reached) {
      auto& earlier = records_[index];
      if (!is_own(earlier) || earlier.status != Status::answered) continue;
      earlier.rejections = max_rejections;
      if (!by_effect) reject(earlier);  // the step has seen all answers and refuses
    }
  }
  if (by_effect || record.status != Status::answered) return;
  // The step has judged the answer outside the call's function.
  record.rejections = thrown == Thrown::unknown ? max_rejections : record.rejections + 1;
  if (thrown == Thrown::unknown)
    record.status = Status::unknown;
  else if (thrown == Thrown::retry && record.rejections >= max_rejections)
    reject(record);
}

}  // namespace quadrille::runtime
