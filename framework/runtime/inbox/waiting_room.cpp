#include "runtime/inbox/waiting_room.hpp"

#include "core/key.hpp"
#include "core/scope.hpp"
#include "core/subject.hpp"
#include "core/time_text.hpp"
#include "runtime/inbox/external_event.hpp"
#include "runtime/inbox/importer.hpp"
#include "runtime/inbox/message_jobs.hpp"

namespace quadrille::runtime {

bool WaitingRoom::poll() {
  const auto& context = engine_.context();
  if (context.store.outlook().next_pending > context.clock.now()) return false;
  const auto& name = context.part.name();
  const auto running = polled_.snapshot();
  auto due = take_due(running);
  if (due.empty()) return false;
  std::vector<StreamName> streams;
  for (const auto& message : due)
    if (PendingJob::is_ordered(message)) streams.push_back(message.stream);
  // A second transaction: batches lock these two tables in the opposite order.
  auto applied = context.store.begin()->versions().applied(name, streams);
  learn_of_newer(engine_);  // a version that has only just started may have stored these
  std::ranges::stable_sort(due, {}, [](const auto& row) { return is_import(row.message) ? row.sequence : 0; });
  std::vector<JobPtr> jobs;
  std::map<StreamName, std::uint64_t> moving;
  for (auto& message : due) {
    const auto newest = applied[message.stream];
    if (is_import(message.message)) {
      if (retry_import(engine_, retry_, message.message_id)) polled_.note_left();
    } else if (!PendingJob::is_ordered(message) || message.version <= newest + 1) {
      if (PendingJob::is_ordered(message) && message.attempts == 0 && !message.stuck)
        moving[message.stream] = message.version;
      jobs.push_back(job_for(std::move(message)));
    } else if (auto job = after_gap(message, newest == 0 && !context.part.declared().from_beginning)) {
      jobs.push_back(std::move(job));
    }
  }
  add_following(std::move(moving), running, jobs);
  polled_.add(jobs);
  engine_.submit(std::move(jobs));
  return true;
}

std::vector<JobPtr> WaitingRoom::withdraw_waiting_for_calls() {
  const auto& context = engine_.context();
  if (context.clock.steady() < next_look_) return {};
  next_look_ = context.clock.steady() + std::chrono::seconds(1);
  const auto before = std::exchange(queued_, {});
  std::vector<Job::Description> held;
  std::vector<std::string> keys;
  static_cast<void>(engine_.withdraw_held_up([&](const Job& job) {  // only looks
    const auto* message = dynamic_cast<const MessageJob*>(&job);
    if (message == nullptr || !message->may_wait_aside()) return false;
    queued_.insert(job.about.id);
    if (before.contains(job.about.id)) keys.push_back(index_key(*held.emplace_back(job.about).aggregates.begin()));
    return false;
  }));
  waits_.clear();
  if (held.empty()) return {};
  const auto calls = context.store.begin()->calls().of_jobs(keys, {});
  const auto now = context.clock.now();
  for (const auto& job : held)
    if (const auto* call = call_in_the_way(context.part, calls, job.id, job.log.saga, job.aggregates, job.steps, now);
        call != nullptr && std::ranges::count(calls, job.id, &CallRecord::job) == 0)
      waits_[job.id] = to_failure(AwaitsCall(*call, now), *job.steps.begin());
  auto jobs = engine_.withdraw_held_up([this](const Job& job) { return waits_.contains(job.about.id); });
  const auto own = std::ranges::stable_partition(jobs, [this](const JobPtr& job) { return &job->source != this; });
  finished(own);
  jobs.erase(own.begin(), own.end());
  return jobs;
}

void WaitingRoom::hold_back(std::vector<Deadline>& timers) const {
  if (timers.empty()) return;
  const auto& context = engine_.context();
  std::vector<std::string> sagas;
  std::vector<std::string> keys;
  for (const auto& timer : timers) {
    sagas.push_back(timer.saga_id);
    keys.push_back(timer.key);
  }
  for (auto& row : context.store.begin()->pending().untried(context.part.name(), sagas, keys, abilities_)) {
    auto& headers = row.message.headers;
    const auto sent_at = from_rfc3339(headers["ce-time"]).value_or(row.first_failed_at);
    std::erase_if(timers, [&, &saga = headers["ce-sagaid"]](const Deadline& timer) {
      // An imported event is younger than its message, so only the messages of other sagas are judged by their time.
      const bool is_ahead = timer.saga_id == saga || (timer.key == row.stream.key && sent_at <= timer.due_at);
      // A timer that has run may have an open call, for which the message waits.
      return is_ahead && timer.attempts == 0 && Scope::of(timer.traceparent).operator_reason().empty();
    });
  }
}

std::vector<WaitingMessage> WaitingRoom::take_due(const std::map<std::string, std::string>& running) {
  const auto& context = engine_.context();
  std::map<std::string, std::size_t> counts;
  std::vector<std::string> full_steps;
  std::vector<std::string> ids;
  for (const auto& [id, step] : running) {
    ids.push_back(id);
    ++counts[step];
  }
  for (const auto& [step, count] : counts)
    if (count >= PolledJobs::capacity || polled_.is_large(step)) full_steps.push_back(step);
  return context.store.begin()->pending().take_due(
      context.part.name(), polled_.due_by(context.clock.now(), engine_.handler().newer() != nullptr),
      engine_.settings().batch, abilities_, {full_steps, ids});
}

void WaitingRoom::add_following(std::map<StreamName, std::uint64_t> versions,
                                const std::map<std::string, std::string>& running, std::vector<JobPtr>& jobs) {
  const auto& context = engine_.context();
  const auto limit = versions.empty() ? 0 : engine_.settings().batch / versions.size() - 1;
  if (limit == 0) return;
  auto following = context.store.begin()->pending().following(context.part.name(), versions, limit);
  for (auto& message : following) {
    auto& version = versions.at(message.stream);
    if (message.version != version + 1 || message.attempts > 0 || message.stuck || running.contains(message.message_id))
      continue;
    version = message.version;
    jobs.push_back(job_for(std::move(message)));
  }
}

JobPtr WaitingRoom::job_for(WaitingMessage message) {
  // A message that was stored before this process started may have crashed its predecessor.
  const bool is_suspect = message.attempts > 0 || message.stuck || message.first_failed_at <= started_at_ ||
                          (!PendingJob::is_ordered(message) && !message.has_own_queue());
  std::optional<Failure> wait;
  if (auto found = waits_.extract(message.message_id)) wait = std::move(found.mapped());
  return std::make_shared<PendingJob>(*this, engine_, retry_, std::move(message), false, is_suspect, std::move(wait));
}

JobPtr WaitingRoom::after_gap(const WaitingMessage& message, bool may_begin) {
  const auto& context = engine_.context();
  const auto& gap_wait = retry_.gap_wait;
  // Also what stood behind a younger one, which came before it.
  if (const auto end = message.first_failed_at + gap_wait; context.clock.now() < end) {
    put_off(message, end);
    return nullptr;
  }
  auto job = std::make_shared<PendingJob>(*this, engine_, retry_, message, true, true);
  auto reason = "version " + std::to_string(message.version) + " of stream " + message.stream.text() +
                " arrived before an earlier version, which did not arrive within " + std::to_string(gap_wait.count()) +
                " ms";
  // The older message may wait or run for longer than that, and the broker knows whether it is still unacknowledged.
  switch (beginning_.ask(message)) {
    case Beginning::Answer::here:
      if (may_begin) return job;
      break;
    case Beginning::Answer::not_yet:
      context.log.info("still waiting for an older version", job->about.log);
      put_off(message, context.clock.now() + gap_wait);
      return nullptr;
    case Beginning::Answer::not_told:
      reason += "; consumer " + beginning_.consumer_of(message.message) +
                " was recreated after this participant first started, so it may have been published in between";
  }
  job->state.failure = Failure{Failure::Kind::permanent, std::move(reason), ReasonClass::contract};
  job->state.failure->waits_for = WaitsFor::gap;
  return job;
}

void WaitingRoom::put_off(const WaitingMessage& message, TimePoint due_at) {
  const auto& name = engine_.context().part.name();
  const auto transaction = engine_.context().store.begin();
  auto there = transaction->pending().find_waiting(name, message.message_id);
  if (!there || there->state == Waiting::parked) return;
  there->state = Waiting::gap;
  there->waits_for = WaitsFor::gap;
  there->due_at = due_at;
  transaction->pending().put_waiting(name, std::span(&*there, 1));
  transaction->commit();
}

}  // namespace quadrille::runtime
