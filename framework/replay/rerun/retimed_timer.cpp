#include "replay/rerun/retimed_timer.hpp"

#include <algorithm>

namespace quadrille::rerun {
namespace {

bool has_fired(const Plan& plan, const std::string& timer) {
  return std::ranges::any_of(plan.items, [&](const Item& item) {
    return item.run && item.run->start == casefile::v1::Run::TIMER && item.run->step->declared->name == timer;
  });
}

}  // namespace

std::string retimed_timer(const Plan& plan, const EffectComparison& effects, const ArmedTimers& armed) {
  for (const auto& effect : effects.unmatched()) {
    if (effect.argument().empty()) continue;
    const auto& timer = effect.argument(0);
    if (effect.function() == "move_timer" && armed.so_far.contains(timer)) return timer;
    const bool sets_delay = effect.function() == "timer" || effect.function() == "deadline";
    // A timer that has not fired in the recording is run at its new time.
    if (sets_delay && armed.by_this_run.contains(timer) && has_fired(plan, timer)) return timer;
  }
  return {};
}

}  // namespace quadrille::rerun
