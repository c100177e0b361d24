#pragma once

#include "lending.quadrille.hpp"

namespace lending {

struct Loans : LoansSteps<> {
  Renewed renew(const RenewLoan&, const State&, Step& step) override {
    step.move_timer("WriteOff", std::chrono::hours(2));
    step.cancel_timer("Remind");
    return {};
  }
  Reminded remind(const quadrille::v1::Timer&, const State& loan, Step& step) override {
    if (loan.has<Returned>()) return step.already_recorded();
    return {};
  }
};

}  // namespace lending
