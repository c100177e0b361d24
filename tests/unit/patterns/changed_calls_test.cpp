// A later attempt of a step makes other calls than an earlier one.
#include "support/patterns/outside_calls.hpp"

#include <cstring>

namespace patterns {
namespace {

using namespace std::chrono_literals;

/// Pay has gone on without the result of a first charge, which never arrived. The refund of its second is unanswered.
class SettledRefunds : public OutsideCalls {
 protected:
  void SetUp() override {
    OutsideCalls::SetUp();
    provider_.inject([](const std::string&, const std::string& request) {
      return request.starts_with("first card") ? FakeProvider::Fault::lose_request
             : request.starts_with("reverse")  ? FakeProvider::Fault::lose_answer
                                               : FakeProvider::Fault::none;
    });
    service_.instead_of_pay = [this](Step& step) {
      EXPECT_THROW(service_.ask(step, "charge", "first card", 5), Unknown);
      service_.ask(step, "charge", "ticket, try 1", 1900);
    };
    order();
    world_.advance(20min);
    ASSERT_EQ(unknown().size(), 2U);
    provider_.inject({});
  }
  std::string first_key() { return store().begin()->calls().of_saga(saga_, "Pay", "").at(0).key(); }
  void expect_refund() {
    world_.advance(24h);
    EXPECT_EQ(provider_.balance(), 0);
    EXPECT_EQ(count("Refunded"), 1U);
  }
};

TEST_F(SettledRefunds, AreMadeWithoutAnOperator) { expect_refund(); }

TEST_F(SettledRefunds, AreMadeAfterAnEarlierChargeIsDismissed) {
  EXPECT_TRUE(settle(first_key(), std::nullopt));
  expect_refund();
}

TEST_F(SettledRefunds, AreMadeAfterAnEarlierChargeIsFoundDeclined) {
  EXPECT_TRUE(settle(first_key(), "0"));
  expect_refund();
}

/// The calls of a donation depend on the state of its aggregate.
class CallsAndState : public ::testing::Test {
 protected:
  struct Service : fair::Fair {
    std::optional<std::uint32_t> signs_up_at;
    std::int64_t per_seat = 100;
    bool declines = false;
    bool gives_up = false;
    bool is_closed = false;
    using Fair::give;
    void give(const fair::Donate&, Step& step, const fair::Visit& visit) override {
      if (is_closed) return;
      if (declines) throw Error(Disposition::park, "the account is closed");
      if (signs_up_at == visit.seats) ask(step, "send", "sign-up");
      const std::int64_t cents = 100 + per_seat * visit.seats;
      const bool paid = ask(step, "charge", "gift of " + std::to_string(cents), cents);
      if (gives_up) throw Error(Disposition::park, "sold out");
      if (paid) static_cast<void>(step.add("donations", cents));
    }
  };
  void SetUp() override {
    service_.provider = [real = fair::provider_of(provider_)](const auto& action, const auto& key,
                                                              const std::string& request, auto cents) {
      return !(request.starts_with("gift") || request.starts_with("sign")) || real(action, key, request, cents);
    };
    world_.add(role_);
    world_.settle();
  }
  int send(const std::string& step, const google::protobuf::Message& command) {
    const auto response = world_.instances()[0]->loops->commands().run(role_.part.step(step), command,
                                                                       runtime::library_request(command, "k"));
    world_.settle();
    return response.status;
  }
  int give() { return send("Give", make<fair::Donate>("id: 'a'")); }
  void give_up() {
    service_.gives_up = true;
    EXPECT_EQ(give(), 422);
    service_.gives_up = false;
  }
  void change_state() { EXPECT_EQ(send("Order", make<fair::OrderTickets>("id: 'a' seats: 4")), 201); }
  Store& store() { return world_.actor("fair").store; }
  std::vector<CallRecord> listed() { return runtime::unknown_calls(*store().begin(), world_.clock().now(), 10); }
  void settle(const std::optional<std::string>& answer) {
    EXPECT_TRUE(runtime::Acts(store(), world_.clock(), {"fair", ""}, {"ada", "asked the provider"})
                    .settle_call(listed().at(0).key(), answer));
  }
  void expect_books_to_match() {
    world_.advance(1h);
    const auto booked = store().begin()->quantities().find("donations").value_or(Quantities::Quantity{}).total;
    auto known = booked;
    for (const auto& call : listed())
      if (call.request.starts_with("gift of ")) known += std::stoll(call.request.substr(std::strlen("gift of ")));
    EXPECT_EQ(known, provider_.balance()) << booked << " booked, " << listed().size() << " listed";
  }

  FakeProvider provider_;
  Service service_;
  quadrille::testing::Role role_{service_};
  quadrille::testing::World world_;
};

TEST_F(CallsAndState, AResendDoesNotPassOffAnAbandonedChargeAsAnotherOne) {
  give_up();
  change_state();
  give();
  expect_books_to_match();
}

TEST_F(CallsAndState, AnOperatorsAnswerIsNotGivenToAnotherRequest) {
  give_up();
  settle("1");
  change_state();
  give();
  expect_books_to_match();
}

TEST_F(CallsAndState, AChargeDoesNotTakeTheKeyOfACallThatTheRetryLeavesOut) {
  service_.signs_up_at = 0;
  provider_.inject([](const std::string&, const std::string&) { return FakeProvider::Fault::lose_answer; });
  EXPECT_EQ(give(), 503);
  world_.advance(6min);
  change_state();
  provider_.inject({});
  expect_books_to_match();
}

TEST_F(CallsAndState, AResendDoesNotBookAChargeThatWasReversedAndDismissed) {
  give_up();
  provider_.reverse("by hand", listed().at(0).key());
  settle(std::nullopt);
  world_.advance(1h);
  give();
  expect_books_to_match();
}

TEST_F(CallsAndState, AResendThatChangesNothingKeepsTheAbandonedCharge) {
  give_up();
  service_.is_closed = true;
  EXPECT_EQ(give(), 422);
  service_.is_closed = false;
  give();
  EXPECT_EQ(provider_.balance(), 100);
}

TEST_F(CallsAndState, AChangedRequestKeepsItsNewKeyInAResend) {
  give_up();
  change_state();
  provider_.reverse("by hand", listed().at(0).key());
  settle(std::nullopt);
  give_up();
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 500);
  EXPECT_TRUE(listed().empty());
}

TEST_F(CallsAndState, ANewFirstCallLeavesAnUnchangedChargeItsKey) {
  service_.signs_up_at = 4;
  service_.per_seat = 0;
  give_up();
  change_state();
  EXPECT_EQ(give(), 422) << "no new call is made past a standing one";
  settle("1");
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
  EXPECT_TRUE(listed().empty());
}

TEST_F(CallsAndState, AnAnsweredChargeStaysListedIfItsCommandDeclinesBeforeTheCall) {
  provider_.inject([](const std::string&, const std::string&) { return FakeProvider::Fault::lose_answer; });
  EXPECT_EQ(give(), 503);
  service_.declines = true;
  world_.advance(10min);
  settle("1");
  expect_books_to_match();
  EXPECT_EQ(give(), 422);
}

/// The step reverses its own charge and throws, because it cannot go on yet.
class ReversedCharges : public OutsideCalls {
 protected:
  void charge_and_reverse(Step& step) {
    if (!service_.ask(step, "charge", "gift", 100)) throw Error(Disposition::park, "declined");
    if (is_ready_) return;  // stands for the state
    charge_ = keys_["gift of a"].back();
    service_.reverse(step, "gift");
    throw NotYet("not in stock");
  }
  std::string reversal_key() {
    return std::ranges::find_if(keys_, [](const auto& sent) { return sent.first.starts_with("reverse"); })
        ->second.at(0);
  }
  bool is_ready_ = false;
  std::string charge_;
};

TEST_F(ReversedCharges, AreNotBookedByARetry) {
  service_.instead_of_pay = [&](Step& step) { charge_and_reverse(step); };
  order();
  is_ready_ = true;
  world_.advance(1min);
  ASSERT_EQ(count("Paid"), 0U) << "the balance is " << provider_.balance();
  EXPECT_TRUE(settle(reversal_key(), "1"));
  EXPECT_NE(stuck().reason.find(charge_ + " of step Pay may have been reversed"), std::string::npos) << stuck().reason;
  EXPECT_TRUE(settle(charge_, std::nullopt));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(provider_.balance(), 100);
}

TEST_F(ReversedCharges, AreBookedIfAnOperatorDismissesTheReversal) {
  service_.instead_of_pay = [&](Step& step) { charge_and_reverse(step); };
  order();
  is_ready_ = true;
  world_.advance(1min);
  EXPECT_TRUE(settle(reversal_key(), std::nullopt));
  EXPECT_EQ(count("Paid"), 1U);
}

TEST_F(ReversedCharges, AreNotBookedByAResend) {
  service_.on_give = [&](Step& step, std::int64_t) { charge_and_reverse(step); };
  const auto give = [&] { return send("Give", make<fair::Donate>("id: 'a' cents: 1"), "g").status; };
  EXPECT_EQ(give(), 503);
  is_ready_ = true;
  ASSERT_EQ(give(), 503) << "the balance is " << provider_.balance();
  EXPECT_TRUE(settle(charge_, std::nullopt));
  EXPECT_TRUE(settle(reversal_key(), "1"));
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
}

TEST_F(OutsideCalls, AnErrorOfTheFrameworkAfterAChargeIsNotADecline) {
  service_.on_give = [this](Step& step, std::int64_t cents) {
    service_.ask(step, "charge", "gift", cents);
    static_cast<void>(step.query<>("SELECT $1", make<google::protobuf::Timestamp>("seconds: 999999999999")));
  };
  EXPECT_NE(send("Give", make<fair::Donate>("id: 'a' cents: 5"), "g").status, 200);
  EXPECT_EQ(unknown().size(), 1U);
}

}  // namespace
}  // namespace patterns
