#pragma once

#include "fees/fee-steps.quadrille.hpp"
#include "support/patterns/make.hpp"
#include "support/patterns/stateless.hpp"

namespace fees {

using patterns::make;
using patterns::Stateless;
using quadrille::Step;

struct Fees : FeeSteps<Stateless> {
  Assessed assess(const AssessFee&, const Stateless&, Step&) override { return {}; }
  InvoiceOutcome invoice(const Due&, const Stateless&, Step& step) override {
    return make<InvoiceOutcome>(step.key() == "exempt" ? "waived {}" : "invoiced {}");
  }
  RemindOutcome remind(const quadrille::v1::Timer&, const Stateless&, Step& step) override {
    return make<RemindOutcome>(step.round().last ? "lapsed {}" : "reminded {}");
  }
  Paid pay(const PayFee&, const Stateless&, Step&) override { return {}; }
};

}  // namespace fees
