#pragma once

#include "seats/checkout.quadrille.hpp"
#include "seats/hall.quadrille.hpp"
#include "support/patterns/stateless.hpp"

namespace seats {

using patterns::Stateless;
using quadrille::Step;
using quadrille::v1::Timer;

struct Hall : HallSteps<Stateless> {
  Held hold(const BookSeats& booking, const Stateless&, Step& step) override {
    if (!step.hold("seats", booking.count())) throw quadrille::Error(quadrille::Disposition::park, "sold out");
    return {};
  }
  WatchOutcome watch(const Timer&, const Stateless&, Step& step) override { return step.already_recorded(); }
  Sold sell(const Paid&, const Stateless&, Step& step) override {
    step.settle("seats");
    return {};
  }
  Freed free(const Expired&, const Stateless&, Step& step) override {
    step.release("seats");
    return {};
  }
};

struct Checkout : CheckoutSteps<Stateless> {
  PageOpened open(const Held& held, const Stateless&, Step&) override {
    PageOpened page;
    page.set_payment_ref("ref-" + held.id());  // a real provider chooses it
    return page;
  }
  Paid confirm(const ConfirmPayment&, const Stateless&, Step&) override { return {}; }
  Expired expire(const Timer&, const Stateless&, Step&) override { return {}; }
};

}  // namespace seats
