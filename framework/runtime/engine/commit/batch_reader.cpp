#include "runtime/engine/commit/batch_reader.hpp"

#include "core/key.hpp"
#include "runtime/exports/exports.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

template <class Value>
std::vector<Value> listed(const std::set<Value>& values) {
  return {values.begin(), values.end()};
}

}  // namespace

JobRows BatchReader::read(BatchOpening& opening, std::span<const JobPtr> jobs, CommitInvariants& invariants) {
  Needs needs;
  for (const auto& job : jobs) {
    add_lease(*job, needs.leases);
    if (job->result.is_cancelled())
      job->enter(Stage::committing);  // only its attempt is ended
    else
      add_needs(*job, needs);
  }
  auto start = ask(opening, needs);
  if (!start.leases_held) throw Error(Disposition::retry, "the lease of a partition has moved to another instance");
  if (!needs.claiming_keys.empty())
    fault_point(FaultPoint::claimed, [&](const auto& key) { return std::ranges::contains(needs.claiming_keys, key); });
  invariants.note_held(needs.leases);
  if (!opening.has_read_rows()) assumed_claims_ = needs.rows.claims;
  new_events_ = std::move(start.histories);
  return rows_from(std::move(start), needs.rows);
}

void BatchReader::add_lease(Job& job, std::vector<Lease>& leases) const {
  const auto& name = job.about.lease;
  // A committed attempt fences its job, so a call in flight is recorded even after its partition has moved.
  if (name.empty() || job.attempt.exists()) return;
  if (std::ranges::contains(leases, name, &Lease::name)) return;
  if (const auto lease = environment_.leases.held(name))
    leases.push_back(*lease);
  else
    job.result.cancel();
}

void BatchReader::add_needs(Job& job, Needs& needs) {
  const auto earlier_claims = needs.rows.claims.size();
  job.request(needs.rows);
  if (needs.rows.claims.size() > earlier_claims) needs.claiming_keys.push_back(job.about.key);
  for (const auto& key : job.about.aggregates) needs.call_keys.push_back(index_key(key));
  if (job.is_loading()) needs.aggregates.insert(job.about.aggregates.begin(), job.about.aggregates.end());
  note_basis(job);
}

void BatchReader::note_basis(const Job& job) {
  if (const auto* decision = job.result.decision())
    for (const auto& [stream, version] : decision->based_on) versions_.emplace(stream, version);
}

BatchStart BatchReader::ask(BatchOpening& opening, const Needs& needs) {
  std::unique_lock cache(environment_.cache_mutex);
  auto aggregates = unit_.recall(needs.aggregates, environment_.cache);
  cache.unlock();
  for (const auto& rest : aggregates) to_load_.emplace(rest.stream.key, rest);
  std::ranges::copy_if(aggregates, std::back_inserter(cached_versions_), &StreamRest::after);
  for (const auto& [stream, version] : versions_) aggregates.push_back({stream, version});

  const auto& part = environment_.part;
  const auto& rows = needs.rows;
  const auto streams = listed(rows.streams);
  const auto pending = listed(rows.pending);
  const auto notice_streams = listed(rows.notice_streams);
  const auto notice_aggregates = listed(rows.notice_aggregates);
  std::vector<StreamRest> whole_streams;
  whole_streams.reserve(rows.whole_streams.size());
  for (const auto& stream : rows.whole_streams) whole_streams.push_back({stream});
  return opening.read(transaction_, {needs.leases, environment_.leases.owner(), part.name(), rows.claims, streams,
                                     aggregates, part.snapshot_shape(), environment_.handler.heard_types(),
                                     needs.call_keys, rows.commands, rows.requests, pending, whole_streams,
                                     notice_queue(part.name()), notice_streams, notice_aggregates});
}

JobRows BatchReader::rows_from(BatchStart start, const RowRequest& request) {
  const auto& part = environment_.part;
  JobRows rows{.transaction = transaction_,
               .speaker = {part.name(), part.fingerprint()},
               .now = now_,
               .tally = unit_.tally(),
               .versions = VersionFence(std::move(start.applied))};
  rows.order = StreamOrder(transaction_.pending(), part.name(), rows.versions, std::move(start.waiting));
  rows.claimed = std::move(start.claimed);
  rows.calls = std::move(start.calls);
  rows.responses = std::move(start.responses);
  rows.pending = std::move(start.pending);
  for (const auto& stream : request.whole_streams) rows.first_pages[stream] = std::move(start.first_pages[stream]);
  rows.oldest_notices = std::move(start.oldest_notices);
  rows.notices_in_line = std::move(start.notices_in_line);
  return rows;
}

void BatchReader::assume_claimed(std::span<const JobPtr> decided, JobRows& rows) {
  RowRequest request;
  for (const auto& job : decided) {
    note_basis(*job);
    const auto earlier_claims = request.claims.size();
    job->request(request);
    if (request.claims.size() > earlier_claims)
      fault_point(FaultPoint::claimed, [&](const auto& key) { return key == job->about.key; });
  }
  rows.claimed.assign(request.claims.size(), true);
  assumed_claims_ = std::move(request.claims);
}

void BatchReader::load_aggregates(Job& job) {
  auto cached = unit_.lend(job.about.aggregates);
  LoadedAggregates::NewEvents events;
  for (const auto& [key, aggregate] : cached)
    for (auto [rest, end] = to_load_.equal_range(key); rest != end; ++rest) {
      events.histories.insert(new_events_.extract(rest->second.stream));
      events.streams.push_back(std::move(rest->second));
    }
  job.loaded.load(std::move(cached), std::move(events), now_);
}

bool BatchReader::is_current(const StreamRest& seen) const {
  if (new_events_.contains(seen.stream)) return false;
  return versions_.at(seen.stream) == seen.after;
}

void BatchReader::note_appended(std::span<const Event> events) {
  for (const auto& event : events) versions_[event.stream] = event.version;
}

}  // namespace quadrille::runtime
