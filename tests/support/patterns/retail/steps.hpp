#pragma once

#include "retail/billing.steps.hpp"

namespace retail {

struct Billing : steps::Billing {
  Billed bill(const Bought& bought, Step& step) override {
    static_cast<void>(step.add("revenue", bought.cents()));
    Billed billed;
    billed.set_cents(bought.cents());
    return billed;
  }
  Closed close(const Packed&, Step&) override { return {}; }
};

}  // namespace retail
