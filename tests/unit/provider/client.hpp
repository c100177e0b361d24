#pragma once

#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"
#include "support/mock_provider.hpp"
#include "unit/provider/billed.hpp"

#include <gmock/gmock.h>

namespace billed {

using quadrille::Provider;
using quadrille::Step;
using quadrille::support::MockProvider;
using Act = std::function<void(Step&)>;

struct ScriptedPayment : steps::Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    act(step);
    return quadrille::from<PaymentCharged, "charge_id">(order);
  }
  PaymentRefunded refund(const PaymentCharged&, Step&) override { return {}; }

  Act act;
};

/// Runs `act` in a step that can refuse, and says how that has ended: "done", or the kind of error and its text.
inline std::string result_of(const Act& act) try {
  quadrille::testing::Scenario<ScriptedPayment> scenario;
  scenario.service().act = act;
  scenario.when(quadrille::testing::message<OrderPlaced>("order_id: '1'"));
  return "done";
} catch (const quadrille::Error& error) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(error.retry_after()).count();
  const auto wait = seconds > 0 ? " " + std::to_string(seconds) : "";
  if (dynamic_cast<const quadrille::Unknown*>(&error) != nullptr) return "unknown" + wait + "| " + error.what();
  if (dynamic_cast<const quadrille::RetryAfter*>(&error) != nullptr) return "wait" + wait + "| " + error.what();
  return (error.disposition() == quadrille::Disposition::retry ? "retry| " : "park| ") + std::string(error.what());
}

class ProviderClient : public ::testing::Test {
 protected:
  static constexpr const char* token = "sk_test_0123456789";

  ProviderClient() { bank.connect_to(server.url(), token); }

  std::string charge() {
    return result_of([&](Step& step) { bank.post(step, "/charges", {{"amount", 5}}); });
  }
  std::string charge(const MockProvider::Reply& reply) {
    server.answer_with(reply);
    return charge();
  }

  MockProvider server;
  Provider bank{"bank", {.keeps_keys = std::chrono::hours(6)}};
};

}  // namespace billed
