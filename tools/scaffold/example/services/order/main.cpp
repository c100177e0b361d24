#include "order/order_service.hpp"

int main(int argc, char** argv) {
  quadrille::Edge edge;
  edge.command<webshop::order::v1::PlaceOrder>("/orders", "Place", [](const auto& order) -> std::optional<std::string> {
    if (order.account().empty() || order.item().empty() || order.cents() == 0) return "set account, item and cents";
    return std::nullopt;
  });
  edge.view<webshop::order::OrderService::Folded>("/orders", [](const std::string&, const auto& order) {
    webshop::order::v1::OrderView view;
    view.set_status(order.status);
    return view;
  });
  return quadrille::run<webshop::order::OrderService>(argc, argv, edge);
}
