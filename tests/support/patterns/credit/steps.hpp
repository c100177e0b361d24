#pragma once

#include "credit/customers.steps.hpp"
#include "credit/orders.steps.hpp"

namespace credit {

struct Orders : steps::Order {
  Opened open(const OpenOrder& order, Step&) override {
    if (order.cents() <= 0) throw quadrille::Error(quadrille::Disposition::park, "cents must be positive");
    Opened opened;
    opened.set_customer_id(order.customer_id());
    opened.set_cents(order.cents());
    return opened;
  }
  Approved approve(const Taken&, Step&) override { return {}; }
  Refused refuse(const Denied&, Step&) override { return {}; }
};

struct Customer {
  std::int64_t credit = 0;
  void apply(const Enrolled& event) { credit = event.limit(); }
  void apply(const Taken& event) { credit -= event.cents(); }
  void apply(const Denied&) {}
};

struct Customers : steps::CustomerWith<Customer> {
  Enrolled enrol(const EnrolCustomer& customer, Step&) override {
    Enrolled enrolled;
    enrolled.set_limit(customer.limit());
    return enrolled;
  }
  TakeOutcome take(const Opened& order, Step&, const Customer& customer) override {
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
