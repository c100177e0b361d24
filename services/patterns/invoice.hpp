#pragma once

#include "invoice.steps.hpp"

namespace invoice {

struct Invoices : steps::Invoices {
  ChargeResult charge(const Due&, Step& step, const State& state) override {
    const auto& issued = state.last<Issued>();
    if (step.take("balance/" + issued.account(), issued.cents())) return Paid{};
    return Declined{};
  }
  PauseResult pause(const Declined&, Step& step) override {
    if (step.round().last) return Abandoned{};
    return Paused{};
  }
};

}  // namespace invoice
