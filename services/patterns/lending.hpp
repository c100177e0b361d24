#pragma once

#include "lending.quadrille.hpp"

namespace lending {

struct Loans : LoansSteps<>::WithRules {
  Renewed renew(const RenewLoan&, Step& step) override {
    step.move_timer("WriteOff", std::chrono::hours(2));
    step.cancel_timer("Remind");
    return {};
  }
  Reminded remind(const quadrille::v1::Timer&, Step&) override { return {}; }
};

}  // namespace lending
