#pragma once

#include "basket/baskets.steps.hpp"
#include "basket/stock.steps.hpp"

namespace basket {

using quadrille::v1::Timer;

struct Baskets : steps::Basket {
  PlaceOutcome place(const PlaceBasket& basket, Step&) override {
    PlaceOutcome outcome;
    outcome.mutable_placed();
    for (const auto& sku : basket.skus()) outcome.add_items()->set_sku(sku);
    return outcome;
  }
  DecideOutcome decide(const Results& results, Step&) override {
    DecideOutcome outcome;
    auto* skus = results.missed().empty() ? outcome.mutable_accepted()->mutable_skus()
                                          : outcome.mutable_rejected()->mutable_skus();
    for (const auto& item : results.reserved()) *skus->Add() = item.sku();
    return outcome;
  }
};

struct Stock : steps::Stock {
  ReserveOutcome reserve(const Requested& item, Step& step) override {
    ReserveOutcome outcome;
    if (step.hold("box", 1) && step.hold(item.sku(), 1))
      outcome.mutable_reserved()->set_sku(item.sku());
    else
      outcome.mutable_missed()->set_sku(item.sku());  // a failure: the box is released
    return outcome;
  }
  void watch(const Timer&, Step&) override {}
  Shipped ship(const Accepted& basket, Step& step) override {
    step.settle("box");
    for (const auto& sku : basket.skus()) step.settle(sku);
    return {};
  }
  Released release(const Rejected& basket, Step& step) override {
    if (!basket.skus().empty()) step.release("box");
    for (const auto& sku : basket.skus()) step.release(sku);
    return {};
  }
};

}  // namespace basket
