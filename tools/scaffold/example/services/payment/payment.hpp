#pragma once

#include "webshop/payment/v1/payment_events.pb.h"

#include <cstdint>
#include <string>

namespace webshop::payment {

/// The state for one order, rebuilt from the events of this participant.
struct Payment {
  bool payment_charged = false;
  bool payment_declined = false;
  bool payment_refunded = false;
  std::string account;
  std::uint32_t cents = 0;

  void apply(const v1::PaymentCharged& event) {
    payment_charged = true;
    account = event.account();
    cents = event.cents();
  }
  void apply(const v1::PaymentDeclined&) { payment_declined = true; }
  void apply(const v1::PaymentRefunded&) { payment_refunded = true; }
};

}  // namespace webshop::payment
