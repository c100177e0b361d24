#pragma once

#include "runtime/control/acts.hpp"
#include "support/patterns/fair/providers.hpp"
#include "support/patterns/make.hpp"
#include "testing/world.hpp"

#include <gtest/gtest.h>

namespace patterns {

using namespace quadrille;
using quadrille::testing::FakeProvider;

/// The fair, with a Pay that each test can replace.
class OutsideCalls : public ::testing::Test {
 protected:
  struct Service : fair::Fair {
    std::function<void(Step&)> instead_of_pay;
    std::function<void()> before_confirm = [] {};
    std::function<void(Step&, std::int64_t)> on_give = [](Step&, std::int64_t) {};
    std::function<void(Step&)> after_confirm = [](Step&) {};
    std::uint32_t seats = 0;  ///< in the trigger of the latest Pay
    fair::ConfirmOutcome confirm(const fair::ConfirmVisit& command, Step& step) override {
      before_confirm();
      auto outcome = Fair::confirm(command, step);
      after_confirm(step);
      return outcome;
    }
    void give(const fair::Donate& command, Step& step) override {
      on_give(step, command.cents());
      Fair::give(command, step);
    }
    fair::PayOutcome pay(const fair::PayCause& cause, Step& step) override {
      if (!instead_of_pay) return Fair::pay(cause, step);
      seats = cause.ordered().seats();
      instead_of_pay(step);
      return make<fair::PayOutcome>("paid {}");
    }
  };

  void SetUp() override {
    service_.provider = fair::provider_of(provider_);
    provider_.inject([this](const std::string& key, const std::string& request) {
      keys_[request].push_back(key);
      return !unanswered_.empty() && request.starts_with(unanswered_) ? FakeProvider::Fault::lose_answer
                                                                      : FakeProvider::Fault::none;
    });
    world_.add(role_);
    world_.settle();
  }
  http::Response send(const std::string& step, const google::protobuf::Message& command, const std::string& key) {
    auto response = world_.instances()[0]->loops->commands().run(role_.part.step(step), command,
                                                                 runtime::library_request(command, key));
    world_.settle();
    return response;
  }
  void order() {
    ASSERT_EQ(send("Order", make<fair::OrderTickets>("id: 'a'"), "order").status, 201);
    saga_ = world_.recorded().at(0).saga_id;
  }
  std::size_t count(const std::string& event) {
    return std::ranges::count_if(world_.recorded(), [&](const Event& one) { return one.type.ends_with("." + event); });
  }
  Store& store() { return world_.actor("fair").store; }
  std::vector<CallRecord> unknown() { return runtime::unknown_calls(*store().begin(), world_.clock().now(), 10); }
  runtime::Acts acts() { return {store(), world_.clock(), {"fair", ""}, {"ada", "asked the provider"}}; }
  WaitingMessage stuck() { return store().begin()->pending().look("fair", {.stuck = true}, 1).at(0); }
  bool settle(const std::string& key, const std::optional<std::string>& answer) {
    const bool found = acts().settle_call(key, answer);
    world_.advance(std::chrono::minutes(1));
    return found;
  }

  FakeProvider provider_;
  std::map<std::string, std::vector<std::string>> keys_;  ///< by request
  std::string unanswered_;
  std::string saga_;  ///< of order()
  Service service_;
  quadrille::testing::Role role_{service_};
  quadrille::testing::World world_;
};

}  // namespace patterns
