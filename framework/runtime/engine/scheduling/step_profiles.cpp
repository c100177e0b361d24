#include "runtime/engine/scheduling/step_profiles.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::runtime {
namespace {

std::chrono::nanoseconds start_interval(const StepLimit& limit) {
  return std::chrono::ceil<std::chrono::nanoseconds>(std::chrono::duration<double>(1 / limit.rate));
}

}  // namespace

StepProfiles::Profile& StepProfiles::of(const std::string& step) {
  const auto [place, is_new] = profiles_.try_emplace(step);
  auto& profile = place->second;
  if (is_new) assign_limit(step, profile);
  return profile;
}

void StepProfiles::assign_limit(const std::string& step, Profile& profile) const {
  profile.limit = limits_.contains(step) ? limits_.at(step) : StepLimit{};
  if (profile.limit.rate == 0) profile.limit.rate = profile.limit.total_rate;
  profile.has_limit = limits_.contains(step) || limits_.contains(all_steps);
  profile.next_start = {};
}

void StepProfiles::set_limits(StepLimits limits) {
  limits_ = std::move(limits);
  for (auto& [step, profile] : profiles_) assign_limit(step, profile);
}

bool StepProfiles::needs_attempts(const Profile& profile) const {
  if (profile.has_called || profile.has_limit) return true;
  if (profile.runs_under_attempt > 0) return true;  // it has lately needed a transaction of its own
  const bool is_on_trial = profile.quick_runs < tuning_.trial_runs;
  const bool is_slow = profile.slow_in_a_row > tuning_.slow_by_chance;
  return is_on_trial || is_slow;
}

bool StepProfiles::isolates(const Job& job) {
  if (job.about.steps.empty()) return false;
  if (job.about.isolate || job.attempt.was_interrupted()) return true;
  if (job.retries.mode() >= Mode::attempt) return true;
  return std::ranges::any_of(job.about.steps, [this](const std::string& step) { return needs_attempts(of(step)); });
}

StepProfiles::Habits StepProfiles::habits_of(const Job& job) {
  Habits habits;
  for (const auto& step : job.about.steps) {
    const auto& profile = of(step);
    habits.is_slow |= profile.has_called || profile.very_slow_in_a_row > tuning_.slow_by_chance;
    habits.is_serial |= profile.has_limit && std::min(profile.limit.concurrency, of(all_steps).limit.concurrency) == 1;
  }
  return habits;
}

void StepProfiles::observe(const Job& job, std::chrono::nanoseconds own_time, bool has_called) {
  const bool was_quick = own_time < tuning_.quick;
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    profile.has_called |= has_called;
    profile.runs_under_attempt -= profile.runs_under_attempt > 0 ? 1 : 0;
    profile.quick_runs += was_quick ? 1 : 0;
    profile.slow_in_a_row = was_quick ? 0 : profile.slow_in_a_row + 1;
    profile.very_slow_in_a_row = own_time < 10 * tuning_.quick ? 0 : profile.very_slow_in_a_row + 1;
  }
}

void StepProfiles::share_rate(const std::string& step, double share) {
  const auto& given = limits_.at(step);
  of(step).limit.rate = std::min(given.total_rate * share, given.rate > 0 ? given.rate : given.total_rate);
}

bool StepProfiles::reserve(const Job& job, Instant now) {
  constexpr std::chrono::milliseconds burst{20};  // makes up for the time between scheduler rounds
  if (job.about.is_by_hand) return true;
  if (const auto all = limits_.find(all_steps); all != limits_.end() && running_ >= all->second.concurrency)
    return false;
  if (job.retries.was_busy() && busy_.size() >= max_busy_) return false;
  // A rate counts attempts, so a run that takes the place of a discarded one has had its share.
  const bool has_share = job.attempt.exists() && job.retries.mode() >= Mode::attempt;
  for (const auto& step : job.about.steps) {
    const auto& profile = of(step);
    const bool is_full = profile.running >= profile.limit.concurrency || profile.running >= profile.max_running;
    if (is_full || (!has_share && now < profile.next_start)) return false;
  }
  ++running_;
  if (job.retries.was_busy()) busy_.insert(&job);
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    ++profile.running;
    if (profile.limit.rate > 0 && !has_share)
      profile.next_start = std::max(profile.next_start, now - burst) + start_interval(profile.limit);
  }
  return true;
}

void StepProfiles::release(const Job& job) {
  if (job.about.is_by_hand) return;
  const bool has_run = job.attempt.exists() && !job.was_skipped();
  end_busy(job);
  --running_;
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    --profile.running;
    if (!has_run && profile.limit.rate > 0) profile.next_start -= start_interval(profile.limit);
  }
}

StepLimits with_operator_limits(StepLimits configured, std::span<const OperatorLimit> of_operators,
                                const contract::Participant& participant) {
  for (const auto& given : of_operators) {
    if (!given.is_in_force()) continue;
    auto& limit = configured[given.step];
    if (given.concurrency > 0) limit.concurrency = given.concurrency;
    if (given.rate > 0) limit.total_rate = given.rate;
    if (given.is_paused) limit.concurrency = 0;
  }
  // The step that undoes a late success runs the code of the compensation.
  for (const auto& step : participant.steps)
    if (!step.undone_by.empty() && is_paused(configured, step.compensated_by))
      configured[step.undone_by].concurrency = 0;
  return configured;
}

std::chrono::milliseconds timeout_of(const Job& job, const StepLimits& limits) {
  std::chrono::milliseconds sum{0};
  for (const auto& step : job.about.steps) sum += (limits.contains(step) ? limits.at(step) : StepLimit{}).timeout;
  return job.about.steps.empty() ? StepLimit{}.timeout : sum;
}

}  // namespace quadrille::runtime
