#pragma once

#include "dunning/invoices.quadrille.hpp"
#include "support/patterns/stateless.hpp"

namespace dunning {

using patterns::Stateless;
using quadrille::Step;
using quadrille::v1::Timer;

struct Invoices : InvoiceSteps<Stateless> {
  std::function<bool(const std::string& idempotency_key)> provider = [](const std::string&) { return false; };

  Issued issue(const IssueInvoice&, const Stateless&, Step&) override { return {}; }
  ChargeOutcome charge(const Due&, const Stateless&, Step& step) override {
    ChargeOutcome outcome;
    if (step.outside("charge", provider))
      outcome.mutable_paid();
    else
      outcome.mutable_declined();
    return outcome;
  }
  PauseOutcome pause(const Declined&, const Stateless&, Step& step) override {
    PauseOutcome outcome;
    if (step.round().last)
      outcome.mutable_abandoned();
    else
      outcome.mutable_paused();
    return outcome;
  }
  Resumed resume(const Timer&, const Stateless&, Step&) override { return {}; }
};

}  // namespace dunning
