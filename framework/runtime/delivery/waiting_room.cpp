#include "runtime/delivery/waiting_room.hpp"

#include "core/subject.hpp"
#include "runtime/delivery/external_event.hpp"
#include "runtime/delivery/importer.hpp"
#include "runtime/delivery/message_jobs.hpp"

namespace quadrille::runtime {

bool WaitingRoom::poll() {
  const auto& context = engine_.context();
  const auto& name = context.part.name();
  const auto running = polled_.snapshot();
  if (running.size() >= PolledJobs::capacity) return false;
  auto due = context.store.begin()->inbox().take_due(
      name, polled_.due_by(context.clock.now(), engine_.handler().newer() != nullptr),
      running.size() + engine_.settings().batch, abilities_);
  std::erase_if(due, [&](const WaitingMessage& message) { return running.contains(message.message_id); });
  if (due.empty()) return false;
  std::vector<StreamName> streams;
  for (const auto& message : due)
    if (PendingJob::is_ordered(message)) streams.push_back(message.stream);
  // A second transaction: batches lock these two tables in the opposite order.
  auto applied = context.store.begin()->inbox().applied(name, streams);
  learn_of_newer(engine_);  // a version that has only just started may have stored these
  std::ranges::stable_sort(due, {}, [](const auto& row) { return is_import(row.message) ? row.sequence : 0; });
  std::vector<JobPtr> jobs;
  for (auto& message : due) {
    const auto newest = applied[message.stream];
    if (is_import(message.message)) {
      if (retry_import(engine_, retry_, message.message_id)) polled_.note_left();
    } else if (!PendingJob::is_ordered(message) || message.version <= newest + 1) {
      jobs.push_back(std::make_shared<PendingJob>(*this, engine_, retry_, std::move(message), false));
    } else if (auto job = after_gap(message, newest == 0 && !context.part.declared().from_beginning)) {
      jobs.push_back(std::move(job));
    }
  }
  polled_.add(jobs);
  engine_.submit(std::move(jobs));
  return true;
}

JobPtr WaitingRoom::after_gap(const WaitingMessage& message, bool may_begin) {
  const auto& context = engine_.context();
  const auto& gap_wait = retry_.gap_wait;
  // Also what stood behind a younger one, which came before it.
  if (const auto end = message.first_failed_at + gap_wait; context.clock.now() < end) {
    put_off(message, end);
    return nullptr;
  }
  auto job = std::make_shared<PendingJob>(*this, engine_, retry_, message, true);
  auto reason = "version " + std::to_string(message.version) + " of stream " + message.stream.text() +
                " came before an older one and none came within " + std::to_string(gap_wait.count()) + " ms";
  if (may_begin) switch (beginning_.ask(message)) {
      case Beginning::Answer::here:
        return job;
      case Beginning::Answer::not_yet:
        context.log.info("still waiting for an older version", job->about.log);
        put_off(message, context.clock.now() + gap_wait);
        return nullptr;
      case Beginning::Answer::not_told:
        reason += "; consumer " + consumer_of(context.part.name(), message.message.subject) +
                  " was recreated after this participant first started, so it may have been published in between";
    }
  job->state.failure = Failure{Failure::Kind::permanent, std::move(reason), ReasonClass::contract};
  return job;
}

void WaitingRoom::put_off(const WaitingMessage& message, TimePoint due_at) {
  const auto& name = engine_.context().part.name();
  const auto transaction = engine_.context().store.begin();
  auto there = transaction->inbox().find_waiting(name, message.message_id);
  if (!there || there->state == Waiting::parked) return;
  there->state = Waiting::gap;
  there->due_at = due_at;
  transaction->inbox().put_waiting(name, std::span(&*there, 1));
  transaction->commit();
}

}  // namespace quadrille::runtime
