#pragma once

#include "support/patterns/kiosk/steps.hpp"
#include "support/patterns/outside_calls.hpp"

#include <gmock/gmock.h>

namespace patterns::six_rules {

using namespace std::chrono_literals;
using Fault = FakeProvider::Fault;

/// The kiosk, with a Charge and a TakeBack that each test can replace.
class CallRules : public ::testing::Test {
 public:
  struct Service : kiosk::Kiosk {
    std::function<void(Step&)> on_charge;
    std::function<void(Step&)> on_return;
    std::function<void(Step&)> on_refund = [this](Step& step) { ask(step, "refund", step.key()); };
    bool declines = false;
    kiosk::Refunded refund(const kiosk::SoldOut&, Step& step) override {
      on_refund(step);
      return {};
    }
    ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
      if (!on_charge) return Kiosk::charge(sale, step);
      on_charge(step);
      if (declines) return kiosk::Declined{};
      return from<kiosk::Charged>(sale);
    }
    kiosk::Returned take_back(const kiosk::ReturnItem& command, Step& step) override {
      if (!on_return) return Kiosk::take_back(command, step);
      on_return(step);
      return {};
    }
  };
  CallRules() {
    cards.limit({.key_lifetime = 6h, .max_key_length = 36, .compares_requests = true});
    service.provider = kiosk::provider_of(cards, cards);
    cards.inject([this](const std::string& key, const std::string& request) {
      keys[request].push_back(key);
      if (refused.contains(request)) throw Error(Disposition::retry, "429");
      return faults[request];
    });
    world.add(role);
  }
  void TestBody() override {}
  void pass(std::chrono::seconds time) {
    world.advance(time);
    cards.advance(time);
  }
  void sell(const std::string& item = "book") {
    world.command(make<kiosk::OpenSale>("id: 'a' item: '" + item + "'"));
    pass(1min);
  }
  int take_back() {
    const auto command = make<kiosk::ReturnItem>("id: 'a'");
    response = world.instances()[0]->loops->commands().run(role.part.step("TakeBack"), command,
                                                           runtime::library_request(command, "k"));
    return response.status;
  }
  std::string charge(Step& step, const std::string& card) const { return service.ask(step, "charge", card); }
  bool has(const std::string& event) {
    return std::ranges::count(world.recorded(), "kiosk." + event, &Event::type) == 1;
  }
  Store& store() { return world.actor("kiosk").store; }
  runtime::Acts acts() { return {store(), world.clock(), {"kiosk", ""}, {"ada", "asked the provider"}}; }
  std::vector<CallRecord> listed() { return runtime::unknown_calls(*store().begin(), world.clock().now(), 10); }
  std::vector<WaitingMessage> stuck() { return store().begin()->pending().look("kiosk", {.stuck = true}, 9); }
  void retry() {
    for (const auto& message : stuck()) EXPECT_TRUE(acts().retry(message.message_id));
    pass(1min);
  }
  void settle(const std::string& request, const std::optional<std::string>& answer) {
    EXPECT_TRUE(acts().settle_call(keys.at(request).back(), answer));
    pass(1min);
  }

  FakeProvider cards;
  std::map<std::string, std::vector<std::string>> keys;
  std::map<std::string, Fault> faults;
  std::set<std::string> refused;
  int runs = 0;
  http::Response response;
  Service service;
  quadrille::testing::Role role{service};
  quadrille::testing::World world;
};

}  // namespace patterns::six_rules
