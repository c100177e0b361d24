#pragma once

#include "fees/fee-steps.steps.hpp"
#include "support/patterns/make.hpp"

namespace fees {

using patterns::make;

struct Fees : steps::Fee {
  /// It takes its state, so that a key may start further sagas.
  Assessed assess(const AssessFee&, Step&, const State&) override { return {}; }
  InvoiceOutcome invoice(const Due&, Step& step) override {
    return make<InvoiceOutcome>(step.key() == "exempt" ? "waived {}" : "invoiced {}");
  }
  RemindOutcome remind(const quadrille::v1::Timer&, Step& step) override {
    return make<RemindOutcome>(step.round().last ? "lapsed {}" : "reminded {}");
  }
  Paid pay(const PayFee&, Step&) override { return {}; }
};

}  // namespace fees
