#pragma once

#include "loan/loans.steps.hpp"

namespace loan {

using quadrille::v1::Timer;

struct Loans : steps::Loan {
  Lent lend(const LendBook&, Step&) override { return {}; }
  Renewed renew(const RenewLoan&, Step& step) override {
    step.move_timer("WriteOff", std::chrono::hours(2));
    step.cancel_timer("Remind");
    return {};
  }
  Returned take_back(const ReturnBook&, Step&) override { return {}; }
  Reminded remind(const Timer&, Step&) override { return {}; }
  Lost write_off(const Timer&, Step&) override { return {}; }
};

}  // namespace loan
