#include "runtime/engine/step_profiles.hpp"

#include <algorithm>

namespace quadrille::runtime {

StepProfiles::Profile& StepProfiles::of(const std::string& step) {
  const auto [place, added] = profiles_.try_emplace(step, Profile{.trials = trial_runs_});
  if (added && limits_.contains(step)) place->second = {.limit = limits_.at(step), .always_isolated = true};
  return place->second;
}

bool StepProfiles::isolates(const Job& job) {
  return std::ranges::any_of(job.about.steps, [&](const std::string& step) {
    const auto& profile = of(step);
    return job.about.isolate || job.state.interruptions > 0 || profile.always_isolated || profile.trials > 0;
  });
}

void StepProfiles::observe(const Job& job, const StepUsage& usage) {
  // A busy machine makes fast steps look slow now and then, so the average of recent runs decides.
  constexpr int recent_runs = 16;
  constexpr std::uint32_t after_eviction = 1000;
  constexpr std::uint32_t after_trouble = 10;
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    profile.always_isolated |= usage.called_outside;
    const auto cost = std::min<std::chrono::nanoseconds>(usage.cost(), batch_patience);
    profile.average_cost += (cost - profile.average_cost) / recent_runs;
    if (usage.own_time >= batch_patience)
      profile.trials = after_eviction;
    else if (profile.average_cost > StepUsage::max_cost || usage.failed)
      profile.trials = std::max(profile.trials, after_trouble);
    else if (profile.trials > 0 && !usage.slow())
      --profile.trials;
  }
}

bool StepProfiles::reserve(const Job& job, Instant now) {
  for (const auto& step : job.about.steps)
    if (const auto& profile = of(step); profile.running >= profile.limit.concurrency || now < profile.next_start)
      return false;
  constexpr std::chrono::milliseconds burst{20};  // makes up for the time between scheduler rounds
  for (const auto& step : job.about.steps) {
    auto& profile = of(step);
    ++profile.running;
    if (profile.limit.rate > 0)
      profile.next_start =
          std::max(profile.next_start, now - burst) +
          std::chrono::ceil<std::chrono::nanoseconds>(std::chrono::duration<double>(1 / profile.limit.rate));
  }
  return true;
}

void StepProfiles::release(const Job& job) {
  for (const auto& step : job.about.steps) --of(step).running;
}

std::chrono::milliseconds timeout_of(const Job& job, const StepLimits& limits) {
  std::chrono::milliseconds sum{0};
  for (const auto& step : job.about.steps) sum += (limits.contains(step) ? limits.at(step) : StepLimit{}).timeout;
  return job.about.steps.empty() ? StepLimit{}.timeout : sum;
}

}  // namespace quadrille::runtime
