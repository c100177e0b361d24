#pragma once

#include "cart.quadrille.hpp"

namespace cart {

using quadrille::from;

struct Carts : CartsSteps<> {
  PlaceResult place(const PlaceCart& cart, const State& state, Step& step) override {
    if (!state.empty()) return step.already_recorded();
    std::vector<Requested> items;
    for (const auto& sku : cart.skus()) items.emplace_back().set_sku(sku);
    return {Placed{}, items};
  }
  DecideResult decide(const Results& results, const State&, Step&) override {
    if (results.lacking().empty()) return Accepted{};
    Rejected rejected;
    for (const auto& item : results.taken()) rejected.add_taken(item.sku());
    return rejected;
  }
};

struct Stock : StockSteps<> {
  TakeResult take(const Requested& item, const State&, Step& step) override {
    if (step.add(item.sku(), -1)) return from<Taken>(item);
    return from<Lacking>(item);
  }
  Restocked restock(const Rejected& cart, const State&, Step& step) override {
    for (const auto& sku : cart.taken()) static_cast<void>(step.add(sku, 1));
    return {};
  }
};

}  // namespace cart
