#include "runtime/engine/commit/uncounted_runs.hpp"

#include <algorithm>

namespace quadrille::runtime {

void UncountedRuns::add(const Event& event, Tally tally) {
  tally.runs.clear();
  const std::scoped_lock lock(mutex_);
  runs_.push_back({{event.stream, event.version - 1}, event.id, event.recorded_at, std::move(tally)});
}

void UncountedRuns::count_committed(Store& store, const telemetry::Metrics& metrics, TimePoint now) {
  constexpr std::chrono::minutes longest_transaction{5};
  std::map<StreamName, std::uint64_t> oldest;
  std::unique_lock lock(mutex_);
  for (const auto& run : runs_) {
    auto& after = oldest.try_emplace(run.before.stream, run.before.after).first->second;
    after = std::min(after, run.before.after);
  }
  lock.unlock();
  if (oldest.empty()) return;
  std::vector<StreamRest> streams;
  streams.reserve(oldest.size());
  for (const auto& [stream, after] : oldest) streams.push_back({stream, after});
  auto pages = store.begin()->events().load_page(streams, {});
  lock.lock();
  std::erase_if(runs_, [&](const Run& run) {
    const auto& events = pages[run.before.stream].events;
    const auto event = std::ranges::find(events, run.before.after + 1, &Event::version);
    if (event == events.end()) return now > run.at + longest_transaction;
    if (event->id == run.event_id) run.tally.report(metrics);
    return true;
  });
}

}  // namespace quadrille::runtime
