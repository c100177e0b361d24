#pragma once

#include "cart.steps.hpp"

namespace cart {

using quadrille::from;

struct Carts : steps::Carts {
  PlaceResult place(const PlaceCart& cart, Step&) override {
    std::vector<Requested> items;
    for (const auto& sku : cart.skus()) items.emplace_back().set_sku(sku);
    return {Placed{}, items};
  }
  DecideResult decide(const Results& results, Step&) override {
    if (results.lacking().empty()) return Accepted{};
    return Rejected{};
  }
};

struct Stock : steps::Stock {
  TakeResult take(const Requested& item, Step& step) override {
    if (step.take(item.sku(), 1)) return from<Taken>(item);
    return from<Lacking>(item);
  }
  Restocked restock(const Taken& item, Step& step) override {
    step.give(item.sku(), 1);
    return {};
  }
};

}  // namespace cart
