#pragma once

#include "order/order.hpp"
#include "quadrille/quadrille.hpp"
#include "webshop/order/v1/order.steps.hpp"

namespace webshop::order {

using quadrille::Step;

class OrderService final : public v1::steps::OrderWith<Order> {
 public:
  v1::OrderPlaced place(const v1::PlaceOrder& command, Step& step) override;
  v1::OrderCancelled cancel(const v1::CancelCause& cause, Step& step) override;
  v1::OrderExpired expire(const quadrille::v1::Timer&, Step& step) override;
  v1::OrderCompleted complete(const shipping::v1::ParcelShipped&, Step& step) override;
};

}  // namespace webshop::order
