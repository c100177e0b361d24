#pragma once

#include "webshop/order/v1/order_events.pb.h"

#include <string>

namespace webshop::order {

/// The state for one order, rebuilt from the events of this participant.
struct Order {
  std::string status;

  void apply(const v1::OrderPlaced&) { status = "placed"; }
  void apply(const v1::OrderExpired&) {}  // the order stays open until shipping decides
  void apply(const v1::OrderCompleted&) { status = "shipped"; }
  void apply(const v1::OrderCancelled& event) { status = "cancelled: " + event.reason(); }
};

}  // namespace webshop::order
