#pragma once

#include "lending.steps.hpp"

namespace lending {

struct Loans : steps::Loans {
  Renewed renew(const RenewLoan&, Step& step) override {
    step.move_timer("WriteOff", std::chrono::hours(2));
    step.cancel_timer("Remind");
    return {};
  }
  Reminded remind(const quadrille::v1::Timer&, Step&) override { return {}; }
};

}  // namespace lending
