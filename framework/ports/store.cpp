#include "ports/store.hpp"

#include <string>
#include <utility>

namespace quadrille {

std::map<StreamName, std::vector<Event>> EventLog::load(std::span<const StreamName> streams) {
  std::vector<StreamRest> whole;
  for (const auto& stream : streams) whole.push_back({stream});
  std::map<StreamName, std::vector<Event>> events;
  for (auto& [stream, history] : load_rest(whole, {})) events[stream] = std::move(history.events);
  return events;
}

void EventLog::for_each(const StreamName& stream, const std::function<void(Event&)>& visit, std::uint64_t after) {
  for (StreamRest rest{stream, after};;) {
    auto page = std::move(load_page(std::span(&rest, 1), {})[stream]);
    rest.after = page.newest_or(rest.after);
    for (auto& event : page.events) visit(event);
    if (!page.has_more) return;
  }
}

bool Quantities::hold(std::string_view resource, std::string_view holder, std::int64_t amount, TimePoint expires_at) {
  const auto [placed, existing] = place(resource, holder, amount, expires_at);
  return existing == 0 ? placed : repeats(resource, existing, amount);
}

bool Quantities::repeats(std::string_view resource, std::int64_t held, std::int64_t amount) {
  if (held == amount) return true;
  throw Error(
      Disposition::park,
      "this saga holds " + std::to_string(held) + " of " + std::string(resource) + " and tries to hold " +
          std::to_string(amount) +
          " as well; a saga has one hold on a resource, so that duplicates can be detected: hold the sum at once",
      ReasonClass::technical);
}

void KeyLocks::end_or_fail(std::span<const Attempt> attempts) {
  for (const auto& attempt : attempts)
    if (const auto stored = lock(std::span(&attempt.key, 1)).attempts[attempt.key];
        stored.owner != attempt.owner || stored.starts == 0)
      throw Error(Disposition::retry, "another instance has taken over the key of this step");
  end(attempts);
}

void PendingMessages::add_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) {
  for (const auto& message : messages)
    if (!find_waiting(consumer, message.message_id)) put_waiting(consumer, std::span(&message, 1));
}

std::vector<WaitingMessage> PendingMessages::notices_in_line(std::string_view consumer,
                                                             std::span<const std::string> aggregates,
                                                             std::size_t limit) {
  if (aggregates.empty()) return {};
  auto notices = list(consumer, {.kind = PendingKind::notice}, SIZE_MAX);
  std::ranges::stable_sort(notices, {}, &WaitingMessage::version);
  std::map<StreamName, std::uint64_t> first_versions;
  std::map<std::string, std::size_t> counts;
  std::vector<WaitingMessage> in_line;
  for (auto& notice : notices) {
    const auto first_version = first_versions.try_emplace(notice.stream, notice.version).first->second;
    if (notice.version != first_version || notice.state == Waiting::behind || !notice.keeps_its_place()) continue;
    if (std::ranges::count(aggregates, notice.aggregate) == 0) continue;
    const auto place = ++counts[notice.aggregate];
    if (place <= limit) in_line.push_back(std::move(notice));
  }
  return in_line;
}

std::vector<WaitingMessage> PendingMessages::timers_of(const std::set<SagaOnAggregate>& sagas) {
  auto timers = list(timer_queue, {.kind = PendingKind::timer}, SIZE_MAX);
  std::erase_if(timers, [&](const WaitingMessage& timer) { return !sagas.contains({timer.saga_id, timer.aggregate}); });
  return timers;
}

void PendingMessages::wake_notices(std::string_view consumer, const std::map<StreamName, std::string>& aggregates) {
  for (const auto& [stream, aggregate] : aggregates)
    for (auto& notice : following(consumer, {{stream, 0}}, SIZE_MAX)) {
      if (notice.stuck ? notice.waits_for != WaitsFor::saga : notice.attempts > 0) continue;
      if (notice.stuck) notice.state = Waiting::retry;
      notice.attempts = 0;
      if (notice.state != Waiting::behind) notice.due_at = notice.first_failed_at;
      notice.reason = "waits for its turn";
      notice.waits_for = WaitsFor::turn;
      notice.aggregate = aggregate;
      put_waiting(consumer, std::span(&notice, 1));
    }
}

void PendingMessages::wake_untried(std::string_view consumer, std::span<const std::string> message_ids) {
  for (const auto& id : message_ids) {
    auto message = find_waiting(consumer, id);
    if (!message || message->attempts > 0 || message->stuck) continue;
    message->due_at = message->first_failed_at;
    put_waiting(consumer, std::span(&*message, 1));
  }
}

void SagaRecords::correlate_last(std::span<const Correlation> correlations, bool& all_bound) {
  all_bound = true;
  for (const auto& one : correlations) {
    if (correlate(one.field, one.value, one.key)) continue;
    if (!one.error_if_taken.empty()) throw VersionConflict(one.key);
    all_bound = false;
  }
}

std::optional<std::string> SagaRecords::correlated_key(const std::string& field, const std::string& value) {
  const auto keys = correlated_keys(field, std::span(&value, 1));
  return keys.empty() ? std::nullopt : std::optional(keys.begin()->second);
}

BatchStart Transaction::start_batch(const BatchStart::Question& question) {
  BatchStart start{.leases_held = leases().verify(question.leases, question.owner)};
  if (!start.leases_held) return start;
  start.claimed = inbox().claim(question.consumer, question.keys);
  start.applied = versions().applied(question.consumer, question.heard);
  start.waiting = pending().waiting_streams(question.consumer, question.heard, question.reacts);
  start.histories = events().load_page(question.aggregates, question.shape);
  start.calls = calls().of_jobs(question.keys_of_calls, question.commands);
  start.responses = idempotency().find(question.requests);
  for (const auto& name : question.pending) start.pending[name] = pending().find_waiting(name.first, name.second);
  start.first_pages = events().load_page(question.whole_streams, {});
  start.oldest_notices = pending().waiting_streams(question.notice_queue, question.notice_streams);
  start.notices_in_line =
      pending().notices_in_line(question.notice_queue, question.notice_aggregates, BatchStart::max_notices_in_line);
  return start;
}

CallRecord CallStart::write(Calls& calls, PendingMessages& pending) const {
  calls.put(earlier);
  if (retry) pending.add_waiting(timer_queue, std::span(&*retry, 1));
  return calls.start(record, reopens);
}

CallRecord Store::start_call(const CallStart& start) {
  const auto transaction = begin();
  auto stored = start.write(transaction->calls(), transaction->pending());
  transaction->commit();
  return stored;
}

std::optional<std::vector<std::uint64_t>> Store::remove_published(std::span<const std::uint64_t> positions,
                                                                  const Lease& lease, std::string_view owner) {
  const auto transaction = begin();
  if (!transaction->leases().verify(std::span(&lease, 1), owner)) return std::nullopt;
  auto removed = transaction->outbox().remove(positions);
  transaction->commit();
  return removed;
}

}  // namespace quadrille
