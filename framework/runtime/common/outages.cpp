#include "runtime/common/outages.hpp"

#include "ports/store.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

constexpr std::size_t jobs_of_an_outage = 3;
constexpr std::size_t max_failed_jobs = 10'000;
/// Shorter runs of failures are common at a high rate of calls.
constexpr std::chrono::seconds shortest_outage{2};
/// With its jitter, the longest wait and the longest gap between probes add up to less than a minute.
constexpr std::chrono::milliseconds longest_outage_wait{20'000};
constexpr std::chrono::milliseconds longest_probe_gap{15'000};
/// After an outage this many calls may start, and that number doubles each second.
constexpr std::uint32_t calls_after_outage = 8;
constexpr std::chrono::seconds ramp_length{12};

std::chrono::milliseconds quarter_since(TimePoint since, TimePoint now, std::chrono::milliseconds longest) {
  constexpr std::chrono::milliseconds shortest{400};
  return std::clamp(std::chrono::floor<std::chrono::milliseconds>(now - since) / 4, shortest, longest);
}

/// From 75 to 125 percent, so that the waiting jobs do not return together.
std::chrono::milliseconds spread_by_job(std::chrono::milliseconds delay, const std::string& job) {
  return delay * static_cast<int>(750 + std::hash<std::string>()(job) % 501) / 1000;
}

}  // namespace

Outages::Wait Outages::wait_for(const std::string& provider, State& state, const std::string& job, TimePoint now) {
  state.waited_at = now;
  return {provider, spread_by_job(quarter_since(state.since, now, longest_outage_wait), job)};
}

std::optional<Outages::Wait> Outages::admit(const std::string& provider, const std::string& job, TimePoint now,
                                            const std::string& step) {
  const std::scoped_lock lock(mutex_);
  auto& state = providers_[provider];
  const auto [reactions, is_first_call] = state.reactions.try_emplace(step);
  const bool goes_on = reactions->second.contains(Reaction::goes_on);
  const bool needs_real_failure = goes_on && reactions->second.contains(Reaction::waits);
  if (needs_real_failure) return std::nullopt;
  if (!state.is_closed) return admit_after_outage(provider, state, job, now);

  if (is_first_call && !step.empty()) return std::nullopt;  // shows how this step reacts
  if (take_probe(state, job, now)) return std::nullopt;
  // A step that goes on without the provider is not delayed.
  return goes_on ? Wait{provider} : wait_for(provider, state, job, now);
}

bool Outages::take_probe(State& state, const std::string& job, TimePoint now) {
  auto& next = state.suspects.contains(job) ? state.next_probe_of_suspects : state.next_probe;
  if (now < next) return false;
  next = now + quarter_since(state.since, now, longest_probe_gap);
  return true;
}

std::optional<Outages::Wait> Outages::admit_after_outage(const std::string& provider, State& state,
                                                         const std::string& job, TimePoint now) {
  const auto seconds = std::max(std::chrono::floor<std::chrono::seconds>(now - state.reopened_at), {});
  if (seconds >= ramp_length) return std::nullopt;
  const auto allowed = calls_after_outage << seconds.count();
  if (state.admitted >= allowed) return Wait{provider, spread_by_job(std::chrono::seconds(2), job)};
  ++state.admitted;
  return std::nullopt;
}

void Outages::note_reaction(const std::string& provider, const std::string& step, Reaction reaction) {
  const std::scoped_lock lock(mutex_);
  providers_[provider].reactions[step].insert(reaction);
}

std::optional<Outages::Wait> Outages::note_failure(const std::string& provider, const std::string& job, TimePoint now) {
  const std::scoped_lock lock(mutex_);
  auto& state = providers_[provider];
  if (state.suspects.size() == max_failed_jobs) state.suspects.clear();
  state.suspects.insert(job);
  if (now < state.answered_at) return std::nullopt;  // the provider has answered a later call, so it is not away
  const bool begins_series = state.failed.empty();
  if (begins_series) {
    state.since = now;
    state.reactions.clear();
  }
  const bool is_repeated = state.failed.contains(job);
  if (state.failed.size() < max_failed_jobs) state.failed.insert(job);
  const bool hits_several = state.failed.size() >= jobs_of_an_outage;
  if (hits_several && now - state.since >= shortest_outage) state.is_closed = true;
  // Without an answer in between, nothing shows that a repeated failure is the call's own.
  if (is_repeated || hits_several) return wait_for(provider, state, job, now);
  return std::nullopt;
}

void Outages::note_answer(const std::string& provider, const std::string& job, TimePoint now) {
  const std::scoped_lock lock(mutex_);
  auto& state = providers_[provider];
  state.answered_at = std::max(state.answered_at, now);
  state.failed.clear();
  state.suspects.erase(job);
  state.waited_at.reset();
  if (!std::exchange(state.is_closed, false)) return;
  state.reopened_at = now;
  state.admitted = 0;
}

std::map<std::string, TimePoint> Outages::away(TimePoint now) const {
  constexpr std::chrono::minutes lately{2};
  const std::scoped_lock lock(mutex_);
  std::map<std::string, TimePoint> found;
  for (const auto& [name, state] : providers_)
    if (const auto& waited_at = state.waited_at; waited_at && now < *waited_at + lately) found[name] = state.since;
  return found;
}

std::map<std::string, AwayProvider> away_providers(Transaction& transaction, const std::string& participant,
                                                   const Outages& own, TimePoint now) {
  constexpr std::size_t max_counted = 10'000;
  std::map<std::string, AwayProvider> found;
  for (const auto& [name, since] : own.away(now)) found[name].since = since;
  for (const auto& message : transaction.pending().list(participant, {.waits_for = WaitsFor::provider}, max_counted)) {
    auto& provider = found.try_emplace(message.awaited, AwayProvider{now}).first->second;
    provider.since = std::min(provider.since, message.first_failed_at);
    ++provider.waiting;
  }
  return found;
}

}  // namespace quadrille::runtime
