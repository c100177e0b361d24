#pragma once

#include "growth.steps.hpp"

#include <cstdint>
#include <cstdlib>
#include <vector>

namespace growth {

struct Carts : steps::Carts {
  OpenResult open(const OpenCart& cart, Step& /*step*/) override {
    return {quadrille::from<CartOpened>(cart), std::vector<ItemAdded>(cart.items())};
  }
  CartSummed sum(const Prices& prices, Step& /*step*/) override {
    CartSummed summed;
    summed.set_account(prices.opened().account());
    summed.set_cents(static_cast<std::uint32_t>(prices.items_size()));
    return summed;
  }
};

struct Pricing : steps::Pricing {
  ItemPriced price(const ItemAdded& /*item*/, Step& /*step*/) override { return {}; }
};

struct Spent {
  std::int64_t cents = 0;
  void apply(const Debited& debit) { cents += debit.cents(); }
  void apply(const Overdrawn& /*refusal*/) {}
};

struct Accounts : steps::AccountsWith<Spent> {
  DebitResult debit(const CartSummed& cart, Step& /*step*/, const Spent& spent) override {
    constexpr std::int64_t limit = 1'000'000;
    if (spent.cents + cart.cents() > limit) return quadrille::from<Overdrawn>(cart);
    auto debited = quadrille::from<Debited>(cart);
    if (adds_a_fee && spent.cents == 0) debited.set_cents(cart.cents() + 1);
    return debited;
  }

  /// The change that a rerun tries. It alters the first cart of an account, and so the state of all later ones.
  bool adds_a_fee = std::getenv("GROWTH_FEE") != nullptr;  // NOLINT(concurrency-mt-unsafe): no thread runs yet
};

}  // namespace growth
