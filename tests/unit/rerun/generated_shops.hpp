#pragma once

#include "bazaar.steps.hpp"
#include "lease.steps.hpp"
#include "support/patterns/basket/steps.hpp"
#include "unit/rerun/parsed.hpp"

#include <array>
#include <random>

/// Three shops whose code is a table of numbers, so that a seed can write a program and change it.
namespace generated {

using quadrille::parsed;
using quadrille::Step;
using namespace std::chrono_literals;

/// Each entry is 0, 1 or 2, and decides one thing in one step.
struct Code {
  enum Entry : std::uint8_t { first, second = 3, third = 6, fourth = 9, fifth = 12, size = 15 };
  std::array<std::uint32_t, size> entries{};

  [[nodiscard]] std::uint32_t at(Entry table, std::uint32_t row = 0) const { return entries.at(table + row % 3); }
};

/// What the steps of all shops share: their code, and a provider whose answer follows from the request.
struct Surroundings {
  Code code;
  std::map<std::pair<std::string, std::string>, std::uint32_t> answers;  ///< by key and request

  std::uint32_t ask(Step& step, const std::string& key, const std::string& request) {
    return step.read(request, [&] { return answers[{key, request}] = static_cast<std::uint32_t>(request.back()) % 3; });
  }
};

struct Input {
  std::chrono::seconds at;
  std::shared_ptr<google::protobuf::Message> command;
};

struct Shop {
  std::vector<std::shared_ptr<quadrille::Participant>> participants;
  /// The commands of the saga with this key, at their times after its start.
  std::function<std::vector<Input>(const std::string& key, std::mt19937&)> draw_inputs;
  std::size_t used_entries = Code::size;
};

inline std::uint32_t draw(std::mt19937& random, std::size_t end) { return static_cast<std::uint32_t>(random() % end); }

template <class Command>
Input input(std::chrono::seconds at, const std::string& text) {
  return {at, std::make_shared<Command>(parsed<Command>(text))};
}

/// Waits for a webhook, times out, is cancelled by its customer, and takes from a stock. A refund leaves a voucher
/// that pays for a later order.
namespace sale {
using namespace bazaar;

struct Order : steps::Order {};

struct Payment : steps::Payment {
  explicit Payment(Surroundings& its) : all(its) {}

  ChargeResult charge(const Placed& order, Step& step) override {
    if (order.card() == 2 && order.item() == 2 && step.take("vouchers", 1)) return quadrille::from<Charged>(order);
    const auto version = all.code.at(Code::fourth, 0) == 2 ? "v2 " : "v1 ";
    const auto status = all.ask(step, order.id(), "charge " + (version + std::to_string(order.card())));
    if (all.code.at(Code::fourth, 1) == 2 && all.ask(step, order.id(), "risk " + std::to_string(order.item())) == 0)
      return step.refuse<Declined>("too risky");
    const auto decision = all.code.at(Code::first, status);
    if (decision == 0) return quadrille::from<Charged>(order);
    if (decision == 1) return quadrille::from<Pending>(order);
    return step.refuse<Declined>("declined");
  }
  Meaning read_charge(const Notice& notice, Reader& reader) override {
    const auto decision = all.code.at(Code::second, notice.status());
    if (decision == 2) return reader.still_open();
    return decision == 0 ? reader.succeeded("") : reader.failed("");
  }
  FinishChargeResult finish_charge(const Notice& notice, Step& step, const State&) override {
    if (all.code.at(Code::second, notice.status()) == 1) return step.refuse<Declined>("failed");
    return quadrille::from<Charged>(notice);
  }
  Refunded refund(const Charged&, Step& step, const Refused& refused) override {
    all.ask(step, refused.id(), "refund " + refused.id());
    step.give("vouchers", 1);
    return quadrille::from<Refunded>(refused);
  }

  Surroundings& all;
};

struct Shipping : steps::Shipping {
  explicit Shipping(Surroundings& its) : all(its) {}

  ShipResult ship(const Charged& order, Step& step) override {
    const auto decision = all.code.at(Code::third, order.item());
    if (decision == 2 && order.item() == 0) throw quadrille::Error(quadrille::Disposition::park, "unknown item");
    if (decision == 2) {
      step.give("stock", 2);
      all.code.at(Code::fourth, 2) == 0 ? step.keep_changes() : step.undo_changes();
      return step.refuse<Refused>("not sold");
    }
    if (order.item() == 1 && !step.take("stock", 3 - decision)) return step.refuse<Refused>("out of stock");
    return Shipped{};
  }

  Surroundings& all;
};

inline Shop shop(Surroundings& all) {
  const auto draw_inputs = [](const std::string& key, std::mt19937& random) {
    const auto order = "id: '" + key + "' item: " + std::to_string(draw(random, 3));
    std::vector inputs{input<Buy>(0s, order + " card: " + std::to_string(draw(random, 3)))};
    constexpr std::array times{61s, 247s, 1033s};  // the saga times out after 900 s
    inputs.push_back(input<Notice>(times.at(draw(random, 3)), order + " status: " + std::to_string(draw(random, 3))));
    if (draw(random, 3) == 0) inputs.push_back(input<CancelSale>(times.at(draw(random, 3)) - 30s, "id: '" + key + "'"));
    return inputs;
  };
  return {
      {std::make_shared<Order>(), std::make_shared<Payment>(all), std::make_shared<Shipping>(all)}, draw_inputs, 12};
}
}  // namespace sale

/// Tries twice to debit an account that all sagas share.
namespace rental {
using namespace lease;

struct Desk : steps::Desk {
  Asked ask(const AskForLease& command, Step&) override { return quadrille::from<Asked>(command); }
  CountResult count(const Lacking& lacking, Step& step) override {
    if (step.round().last) return GaveUp{};
    auto again = quadrille::from<Again>(lacking);
    again.set_cents(lacking.cents() - 1);
    return again;
  }
};

struct Credit {
  void apply(const Debited& event) { cents -= event.cents(); }
  void apply(const Repaid& event) { cents += event.cents(); }
  void apply(const Lacking&) {}

  std::int64_t cents = 10;
};

struct Bank : steps::BankWith<Credit> {
  explicit Bank(Surroundings& its) : all(its) {}

  DebitResult debit(const Due& due, Step&, const State& credit) override {
    auto debited = due.has_asked() ? quadrille::from<Debited>(due.asked()) : quadrille::from<Debited>(due.again());
    const auto lacking = quadrille::from<Lacking>(debited);
    debited.set_cents(debited.cents() + all.code.at(Code::first, debited.cents()));  // the fee
    if (credit.cents < debited.cents()) return lacking;
    return debited;
  }
  Repaid repay(const Refused& refused, Step&) override { return quadrille::from<Repaid>(refused); }

  Surroundings& all;
};

struct Depot : steps::Depot {
  explicit Depot(Surroundings& its) : all(its) {}

  HandOverResult hand_over(const Debited& debited, Step& step) override {
    const auto condition = all.ask(step, debited.id(), "bicycle " + std::to_string(debited.cents()));
    if (all.code.at(Code::second, condition) == 2) return quadrille::from<Refused>(debited);
    return HandedOver{};
  }

  Surroundings& all;
};

inline Shop shop(Surroundings& all) {
  const auto draw_inputs = [](const std::string& key, std::mt19937& random) {
    return std::vector{
        input<AskForLease>(0s, "account: 'a' id: '" + key + "' cents: " + std::to_string(2 + draw(random, 4)))};
  };
  return {{std::make_shared<Desk>(), std::make_shared<Bank>(all), std::make_shared<Depot>(all)}, draw_inputs, 6};
}
}  // namespace rental

/// Fans out over its items, holds some of them, and gathers the results.
namespace cart {
using namespace basket;

struct Baskets : basket::Baskets {
  explicit Baskets(Surroundings& its) : all(its) {}

  PlaceOutcome place(const PlaceBasket& command, Step& step) override {
    auto chosen = command;
    if (all.code.at(Code::second, 0) == 2) chosen.add_skus("2");
    if (all.code.at(Code::second, 1) == 2) chosen.mutable_skus()->RemoveLast();
    return basket::Baskets::place(chosen, step);
  }
  DecideOutcome decide(const Results& results, Step& step) override {
    auto tolerated = results;
    if (all.code.at(Code::second, 2) == 2 && results.missed_size() == 1) tolerated.clear_missed();
    return basket::Baskets::decide(tolerated, step);
  }

  Surroundings& all;
};

struct Stock : steps::Stock {
  explicit Stock(Surroundings& its) : all(its) {}

  ReserveOutcome reserve(const Requested& item, Step& step) override {
    const bool is_sold = all.code.at(Code::first, all.ask(step, item.id(), "supplier " + item.sku())) != 2;
    ReserveOutcome outcome;
    if (is_sold && (item.sku() != "0" || step.hold("stock", 2)))
      outcome.mutable_reserved()->set_sku(item.sku());
    else
      outcome.mutable_missed()->set_sku(item.sku());
    return outcome;
  }
  void watch(const Timer&, Step&) override {}
  Shipped ship(const Accepted& accepted, Step& step) override {
    if (std::ranges::count(accepted.skus(), "0") > 0) step.settle("stock");
    return {};
  }
  Released release(const Rejected& rejected, Step& step) override {
    if (std::ranges::count(rejected.skus(), "0") > 0) step.release("stock");
    return {};
  }

  Surroundings& all;
};

inline Shop shop(Surroundings& all) {
  const auto draw_inputs = [](const std::string& key, std::mt19937& random) {
    auto text = "id: '" + key + "'";
    for (auto left = 2 + draw(random, 2); left > 0; --left) text += " skus: '" + std::to_string(draw(random, 9)) + "'";
    return std::vector{input<PlaceBasket>(0s, text)};
  };
  return {{std::make_shared<Baskets>(all), std::make_shared<Stock>(all)}, draw_inputs, 6};
}
}  // namespace cart

}  // namespace generated
