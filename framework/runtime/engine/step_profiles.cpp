#include "runtime/engine/step_profiles.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::runtime {
namespace {

constexpr std::uint32_t trials_after_trouble = 10;

std::chrono::nanoseconds start_interval(const StepLimit& limit) {
  return std::chrono::ceil<std::chrono::nanoseconds>(std::chrono::duration<double>(1 / limit.rate));
}

}  // namespace

StepProfiles::Profile& StepProfiles::of(const std::string& step) {
  const auto [place, added] = profiles_.try_emplace(step, Profile{.trials = trial_runs_});
  if (added && limits_.contains(step)) place->second = {.limit = limits_.at(step), .always_isolated = true};
  return place->second;
}

bool StepProfiles::isolates(const Job& job) {
  return std::ranges::any_of(job.about.steps, [&](const std::string& step) {
    const auto& profile = of(step);
    return job.runs_alone() || job.state.busy_runs > 0 || limits_.contains(all_steps) || profile.always_isolated ||
           profile.trials > 0;
  });
}

void StepProfiles::observe(const Job& job, const StepUsage& usage) {
  // A busy machine makes fast steps look slow now and then, so the average of recent runs decides.
  constexpr int recent_runs = 16;
  constexpr std::uint32_t after_evictions = 1000;
  // So does a pause of the whole process, which hits the runs around it too. Only a second long run, some way after the
  // first, shows that the step is at fault. Isolation can cost a commit per run, so the first must not end batching.
  constexpr std::uint32_t same_pause = 20;
  constexpr std::uint32_t unrelated = 300;
  end_trial(job);
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    profile.always_isolated |= usage.called_outside || usage.never_batch;
    const auto cost = std::min<std::chrono::nanoseconds>(usage.cost(), batch_patience);
    profile.average_cost += (cost - profile.average_cost) / recent_runs;
    const bool is_long = usage.own_time >= batch_patience;
    const auto since_long = std::exchange(profile.runs_since_long, is_long ? 0 : profile.runs_since_long + 1);
    if (is_long && since_long >= same_pause && since_long < unrelated)
      profile.trials = after_evictions;
    else if (is_long || profile.average_cost > StepUsage::max_cost || (usage.failed && job.stage() == Stage::batched))
      profile.trials = std::max(profile.trials, trials_after_trouble);
    else if (usage.failed)
      continue;
    else if (profile.trials > 0 && !usage.slow())
      --profile.trials;
  }
}

bool StepProfiles::reserve(const Job& job, Instant now) {
  // A few runs decide whether a step joins batches. A whole backlog would need a commit for each.
  constexpr std::size_t max_on_trial = 16;
  constexpr std::chrono::milliseconds burst{20};  // makes up for the time between scheduler rounds
  const auto is_trial = [&](const Profile& profile) {
    return !job.runs_alone() && job.state.busy_runs == 0 && !profile.always_isolated &&
           profile.trials <= trials_after_trouble && profile.average_cost <= StepUsage::max_cost;
  };
  if (const auto all = limits_.find(all_steps); all != limits_.end() && running_ >= all->second.concurrency)
    return false;
  if (job.state.busy_runs > 0 && busy_.size() >= max_busy_) return false;
  for (const auto& step : job.about.steps)
    if (const auto& profile = of(step); profile.running >= profile.limit.concurrency || now < profile.next_start ||
                                        (is_trial(profile) && profile.on_trial.size() >= max_on_trial))
      return false;
  ++running_;
  if (job.state.busy_runs > 0) busy_.insert(&job);
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    ++profile.running;
    if (is_trial(profile)) profile.on_trial.insert(&job);
    if (profile.limit.rate > 0)
      profile.next_start = std::max(profile.next_start, now - burst) + start_interval(profile.limit);
  }
  return true;
}

void StepProfiles::release(const Job& job, bool has_run) {
  end_trial(job);
  --running_;
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    --profile.running;
    if (!has_run && profile.limit.rate > 0) profile.next_start -= start_interval(profile.limit);
  }
}

void StepProfiles::end_trial(const Job& job) {
  busy_.erase(&job);
  for (const auto& step : job.about.steps) of(step).on_trial.erase(&job);
}

std::chrono::milliseconds timeout_of(const Job& job, const StepLimits& limits) {
  std::chrono::milliseconds sum{0};
  for (const auto& step : job.about.steps) sum += (limits.contains(step) ? limits.at(step) : StepLimit{}).timeout;
  return job.about.steps.empty() ? StepLimit{}.timeout : sum;
}

}  // namespace quadrille::runtime
