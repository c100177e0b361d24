#pragma once

#include "subscription.steps.hpp"

namespace subscription {

struct Plans : steps::Plans {
  ChargeResult charge(const Due&, Step& step, const State& plan) override {
    const auto& terms = plan.last<Subscribed>();
    if (!plan.has<Unsubscribed>() && step.take("balance/" + terms.account(), terms.cents())) return Paid{};
    return Declined{};
  }
  PauseResult pause(const Declined&, Step& step, const State& plan) override {
    if (step.round().last || plan.has<Unsubscribed>()) return Suspended{};
    return Paused{};
  }
  EndPeriodResult end_period(const quadrille::v1::Timer&, Step&, const State& plan) override {
    if (plan.has<Unsubscribed>()) return Ended{};
    return Renewed{};
  }
};

}  // namespace subscription
