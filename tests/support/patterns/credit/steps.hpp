#pragma once

#include "credit/customers.quadrille.hpp"
#include "credit/orders.quadrille.hpp"
#include "support/patterns/stateless.hpp"

namespace credit {

using patterns::Stateless;
using quadrille::Step;

struct Orders : OrderSteps<Stateless> {
  Opened open(const OpenOrder& order, const Stateless&, Step&) override {
    if (order.cents() <= 0) throw quadrille::Error(quadrille::Disposition::park, "cents must be positive");
    Opened opened;
    opened.set_customer_id(order.customer_id());
    opened.set_cents(order.cents());
    return opened;
  }
  Approved approve(const Taken&, const Stateless&, Step&) override { return {}; }
  Refused refuse(const Denied&, const Stateless&, Step&) override { return {}; }
};

struct Customer {
  std::int64_t credit = 0;
  void apply(const Enrolled& event) { credit = event.limit(); }
  void apply(const Taken& event) { credit -= event.cents(); }
  void apply(const Denied&) {}
};

struct Customers : CustomerSteps<Customer> {
  Enrolled enrol(const EnrolCustomer& customer, const Customer&, Step&) override {
    Enrolled enrolled;
    enrolled.set_limit(customer.limit());
    return enrolled;
  }
  TakeOutcome take(const Opened& order, const Customer& customer, Step&) override {
    TakeOutcome outcome;
    if (customer.credit < order.cents()) {
      outcome.mutable_denied()->set_order_id(order.order_id());
    } else {
      outcome.mutable_taken()->set_order_id(order.order_id());
      outcome.mutable_taken()->set_cents(order.cents());
    }
    return outcome;
  }
};

}  // namespace credit
