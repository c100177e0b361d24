#pragma once

#include "loan/loans.quadrille.hpp"
#include "support/patterns/stateless.hpp"

namespace loan {

using patterns::Stateless;
using quadrille::Step;
using quadrille::v1::Timer;

struct Loans : LoanSteps<Stateless> {
  Lent lend(const LendBook&, const Stateless&, Step&) override { return {}; }
  Renewed renew(const RenewLoan&, const Stateless&, Step& step) override {
    step.move_timer("WriteOff", std::chrono::hours(2));
    step.cancel_timer("Remind");
    return {};
  }
  Returned take_back(const ReturnBook&, const Stateless&, Step&) override { return {}; }
  Reminded remind(const Timer&, const Stateless&, Step&) override { return {}; }
  Lost write_off(const Timer&, const Stateless&, Step&) override { return {}; }
};

}  // namespace loan
