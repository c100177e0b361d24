#pragma once

#include "order/order.hpp"
#include "quadrille/quadrille.hpp"
#include "webshop/order/v1/order.quadrille.hpp"

namespace webshop::order {

using quadrille::Step;

class OrderService final : public v1::OrderSteps<Order> {
 public:
  v1::OrderPlaced place(const v1::PlaceOrder& command, const Order& order, Step& step) override;
  v1::OrderCancelled cancel(const v1::CancelCause& cause, const Order& order, Step& step) override;
  v1::OrderExpired expire(const quadrille::v1::Timer&, const Order& order, Step& step) override;
  v1::OrderCompleted complete(const shipping::v1::ParcelShipped&, const Order& order, Step& step) override;
};

}  // namespace webshop::order
