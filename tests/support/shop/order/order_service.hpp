#pragma once

#include "order/order.hpp"
#include "quadrille/edge.hpp"
#include "shop/order/v1/order.steps.hpp"

namespace shop::order {

class OrderService final : public v1::steps::OrderWith<Order> {
 public:
  v1::PlaceOutcome place(const v1::PlaceOrder& command, quadrille::Step& step, const Order& order) override;
  v1::GiveUpOutcome give_up(const quadrille::v1::Timer& timer, quadrille::Step& step, const Order& order) override;
  v1::RejectOutcome reject(const v1::RejectCause& cause, quadrille::Step& step, const Order& order) override;
  v1::ConfirmOutcome confirm(const inventory::v1::StockDispatched& dispatched, quadrille::Step& step,
                             const Order& order) override;
};

/// POST /orders, GET /orders/{id}
[[nodiscard]] quadrille::Edge storefront();

}  // namespace shop::order
