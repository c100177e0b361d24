#pragma once

#include "claim/claim.steps.hpp"

namespace claim {

struct Claim : steps::Claim {};

struct Cashier : steps::Cashier {
  Advanced pay(const PayAdvance& command, Step& step) override {
    step.give("paid", command.cents());
    Advanced advanced;
    advanced.set_paid(command.cents());
    if (command.id() == "free") advanced.set_cents(0);
    return advanced;
  }
  Recovered recover(const Advanced& advanced, Step& step) override {
    step.give("recovered", advanced.paid());
    return {};
  }
};

/// The id of a claim can name a fault.
struct Manager : steps::Manager {
  Asked ask(const RequestApproval& command, Step& step) override {
    if (command.id() == "calls") step.call("mail", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
    if (command.id() == "parks" || command.id() == "calls")
      throw quadrille::Error(quadrille::Disposition::park, "no manager");
    if (command.id() == "postpones") throw quadrille::RetryAfter(std::chrono::minutes(50), "the office is closed");
    step.give("reserved", command.cents());
    return quadrille::from<Asked>(command);
  }
  DecideResult decide(const Decision& decision, Step&) override {
    if (decision.approve()) return Approved{};
    return Denied{};
  }
  Withdrawn withdraw(const Asked& asked, Step& step) override {
    step.give("released", asked.cents());
    return {};
  }
};

}  // namespace claim
