#pragma once

#include "dunning/invoices.steps.hpp"

namespace dunning {

using quadrille::v1::Timer;

struct Invoices : steps::Invoice {
  std::function<bool(const std::string& idempotency_key)> provider = [](const std::string&) { return false; };

  Issued issue(const IssueInvoice&, Step&) override { return {}; }
  ChargeOutcome charge(const Due&, Step& step) override {
    ChargeOutcome outcome;
    if (step.call("charge", provider, {.keeps_keys = std::chrono::hours(6)}))
      outcome.mutable_paid();
    else
      outcome.mutable_declined();
    return outcome;
  }
  PauseOutcome pause(const Declined&, Step& step) override {
    PauseOutcome outcome;
    if (step.round().last)
      outcome.mutable_abandoned();
    else
      outcome.mutable_paused();
    return outcome;
  }
  Resumed resume(const Timer&, Step&) override { return {}; }
};

}  // namespace dunning
