#include "order/order_service.hpp"

namespace webshop::order {

v1::OrderPlaced OrderService::place(const v1::PlaceOrder& command, Step&) {
  v1::OrderPlaced placed;
  placed.set_account(command.account());
  placed.set_item(command.item());
  placed.set_cents(command.cents());
  return placed;
}

v1::OrderCancelled OrderService::cancel(const v1::CancelCause& cause, Step&) {
  v1::OrderCancelled cancelled;
  cancelled.set_reason(cause.has_refunded() ? cause.refunded().reason() : "payment declined");
  return cancelled;
}

v1::OrderExpired OrderService::expire(const quadrille::v1::Timer&, Step&) { return v1::OrderExpired(); }

v1::OrderCompleted OrderService::complete(const shipping::v1::ParcelShipped&, Step&) { return v1::OrderCompleted(); }

}  // namespace webshop::order
