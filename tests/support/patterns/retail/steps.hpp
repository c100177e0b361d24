#pragma once

#include "retail/billing.quadrille.hpp"
#include "support/patterns/stateless.hpp"

namespace retail {

using patterns::Stateless;
using quadrille::Step;

struct Billing : BillingSteps<Stateless> {
  Billed bill(const Bought& bought, const Stateless&, Step& step) override {
    static_cast<void>(step.add("revenue", bought.cents()));
    Billed billed;
    billed.set_cents(bought.cents());
    return billed;
  }
  Closed close(const Packed&, const Stateless&, Step&) override { return {}; }
};

}  // namespace retail
