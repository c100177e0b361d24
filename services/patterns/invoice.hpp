#pragma once

#include "invoice.quadrille.hpp"

namespace invoice {

struct Invoices : InvoicesSteps<> {
  ChargeResult charge(const Due&, const State& state, Step& step) override {
    const auto& issued = state.last<Issued>();
    if (step.add("balance/" + issued.account(), -std::int64_t{issued.cents()})) return Paid{};
    return Declined{};
  }
  PauseResult pause(const Declined&, const State&, Step& step) override {
    if (step.round().last) return Abandoned{};
    return Paused{};
  }
};

}  // namespace invoice
