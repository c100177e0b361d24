#pragma once

#include "seats/checkout.steps.hpp"
#include "seats/hall.steps.hpp"

namespace seats {

using quadrille::v1::Timer;

struct Hall : steps::Hall {
  Held hold(const BookSeats& booking, Step& step) override {
    if (!step.hold("seats", booking.count())) throw quadrille::Error(quadrille::Disposition::park, "sold out");
    return {};
  }
  void watch(const Timer&, Step&) override {}
  Sold sell(const Paid&, Step& step) override {
    step.settle("seats");
    return {};
  }
  Freed free(const Expired&, Step& step) override {
    step.release("seats");
    return {};
  }
};

struct Checkout : steps::Checkout {
  PageOpened open(const Held& held, Step&) override {
    PageOpened page;
    page.set_payment_ref("ref-" + held.id());  // a real provider chooses it
    return page;
  }
  Meaning read_confirm(const ConfirmPayment&, Reader& reader) override { return reader.succeeded(""); }
  Paid confirm(const ConfirmPayment&, Step&) override { return {}; }
  Expired expire(const Timer&, Step&) override { return {}; }
};

}  // namespace seats
