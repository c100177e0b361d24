// The calls of a step depend on the answers to its earlier calls.
#include "support/patterns/outside_calls.hpp"

namespace patterns {
namespace {

using namespace std::chrono_literals;

/// A donation and a payment whose calls each test chooses.
class BranchingCalls : public OutsideCalls {
 protected:
  using Fault = FakeProvider::Fault;
  int give() { return send("Give", make<fair::Donate>("id: 'a' cents: 1"), "g").status; }
  /// How often the provider has applied this request, less its reversals.
  std::size_t standing(const std::string& what) {
    return std::ranges::count_if(provider_.ledger(), [&](const FakeProvider::Entry& entry) {
      return entry.request == what + " of a" && entry.reversals == 0;
    });
  }
  bool is_listed(const std::string& what) {
    return std::ranges::count(unknown(), what + " of a", &CallRecord::request) > 0;
  }
  std::string key_of(const std::string& what) { return keys_[what + " of a"].at(0); }
  /// The resend of a donation that has reversed its charge is not booked until an operator has dismissed both.
  void expect_a_new_charge_only_after_a_dismissal() {
    EXPECT_GE(give(), 400);
    EXPECT_FALSE(store().begin()->quantities().find("donations"));
    const auto listed = unknown();
    for (const auto& call : listed)
      if (call.key() != key_of("gift")) {
        EXPECT_TRUE(acts().settle_call(call.key(), "1"));
      }
    EXPECT_GE(give(), 400) << "the reversal is confirmed";
    EXPECT_TRUE(acts().settle_call(key_of("gift"), std::nullopt));
    for (const auto& call : listed)
      if (call.request.starts_with("reverse")) {
        EXPECT_TRUE(acts().settle_call(call.key(), std::nullopt));
      }
    world_.advance(1min);
    EXPECT_EQ(give(), 200);
    EXPECT_EQ(provider_.balance(), 100);
  }
};

TEST_F(BranchingCalls, AReceiptDoesNotTakeTheKeyOfAFallbackCharge) {
  unanswered_ = "card";
  service_.instead_of_pay = [&](Step& step) {
    try {
      service_.ask(step, "charge", "card one", 100);
    } catch (const Unknown&) {
      service_.ask(step, "charge", "card two", 100);
    }
    service_.ask(step, "send", "receipt");
  };
  order();
  unanswered_.clear();
  world_.advance(1min);
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(standing("receipt"), 1U);
  EXPECT_NE(key_of("receipt"), key_of("card two"));
  EXPECT_EQ(standing("card two"), 1U);
  EXPECT_TRUE(is_listed("card one"));
}

TEST_F(BranchingCalls, ASecondCardDoesNotTakeTheKeyOfAReceiptAfterAnOperatorsDecline) {
  unanswered_ = "receipt";
  service_.instead_of_pay = [&](Step& step) {
    if (!service_.ask(step, "charge", "card one", 100)) service_.ask(step, "charge", "card two", 100);
    service_.ask(step, "send", "receipt");
  };
  order();
  world_.advance(1min);
  provider_.reverse("by hand", key_of("card one"));
  unanswered_.clear();
  EXPECT_TRUE(settle(key_of("card one"), "0"));
  EXPECT_TRUE(settle(key_of("receipt"), "1"));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(standing("card two"), 1U);
  EXPECT_EQ(standing("receipt"), 1U);
}

TEST_F(BranchingCalls, ASecondCardIsNotBookedWithTheAnswerOfAReceipt) {
  bool gives_up = true;
  service_.on_give = [&](Step& step, std::int64_t) {
    if (service_.ask(step, "charge", "card one", 100))
      service_.ask(step, "send", "receipt");
    else if (!service_.ask(step, "charge", "card two", 100))
      throw Error(Disposition::park, "declined");
    if (gives_up) throw Error(Disposition::park, "sold out");
  };
  EXPECT_EQ(give(), 422);
  gives_up = false;
  provider_.reverse("by hand", key_of("card one"));
  EXPECT_TRUE(settle(key_of("card one"), "0"));
  EXPECT_GE(give(), 400);
  EXPECT_TRUE(settle(key_of("receipt"), "1"));
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
}

TEST_F(BranchingCalls, AChargeDoesNotTakeTheKeyOfTheChargeForAnEarlierQuote) {
  std::int64_t price = 100;
  std::int64_t booked = 0;
  service_.instead_of_pay = [&](Step& step) {
    booked = step.read("quote", [&] { return price; });
    service_.ask(step, "charge", "ticket for " + std::to_string(booked), booked);
    if (std::exchange(price, 120) == 100) throw NotYet("the capture is pending");
  };
  order();
  world_.advance(1min);
  EXPECT_EQ(count("Paid"), 0U);
  provider_.reverse("by hand", key_of("ticket for 100"));
  EXPECT_TRUE(settle(key_of("ticket for 100"), std::nullopt));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(provider_.balance(), 120);
}

TEST_F(BranchingCalls, AResendDoesNotBookAChargeThatItsDeclinedCommandHasReversed) {
  bool in_stock = false;
  service_.on_give = [&](Step& step, std::int64_t) {
    service_.ask(step, "charge", "gift", 100);
    if (in_stock) return;  // stands for the state, or for a counted resource
    service_.reverse(step, "gift");
    throw Error(Disposition::park, "sold out");
  };
  unanswered_ = "gift";
  EXPECT_EQ(give(), 503);
  unanswered_.clear();
  world_.advance(1min);  // the participant repeats the command, which declines
  EXPECT_EQ(provider_.ledger().at(0).reversals, 1U);
  in_stock = true;
  expect_a_new_charge_only_after_a_dismissal();
}

TEST_F(BranchingCalls, APivotThatDeclinesAfterACaughtErrorLetsItsSagaEnd) {
  order();
  provider_.inject([](const std::string&, const std::string& request) {
    if (request.starts_with("notice")) throw Error(Disposition::park, "400: no such address");
    return request.starts_with("deposit") ? Fault::decline : Fault::none;
  });
  service_.after_confirm = [&](Step& step) {
    try {
      service_.ask(step, "send", "notice");
    } catch (const Error& error) {
      if (error.disposition() == Disposition::retry) throw;
    }
    throw Error(Disposition::park, "the card was declined");
  };
  EXPECT_EQ(send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "yes").status, 422);
  world_.advance(25h);
  EXPECT_EQ(count("Refunded"), 1U) << unknown().size() << " listed, " << count("StepStuck") << " stuck";
}

TEST_F(BranchingCalls, AMailThatTheRetryLeavesOutCanBeSettledAsSent) {
  unanswered_ = "mail";
  bool first = true;  // stands for a state that has changed
  service_.instead_of_pay = [&](Step& step) {
    if (std::exchange(first, false)) service_.ask(step, "send", "mail");
  };
  order();
  world_.advance(1min);
  EXPECT_TRUE(settle(key_of("mail"), "1"));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_TRUE(is_listed("mail"));
}

TEST_F(BranchingCalls, LongRequestsDifferByTheirEnds) {
  int runs = 0;
  service_.instead_of_pay = [&](Step& step) {
    const auto request = std::string(2000, 'x') + std::to_string(++runs);
    EXPECT_EQ(step.call(request, [&](const std::string&) { return runs; }, {.keeps_keys = std::chrono::hours(6)}),
              runs);
    if (runs == 1) throw std::runtime_error("a bug");
  };
  order();
  world_.advance(1min);
  EXPECT_EQ(runs, 2);
  EXPECT_NE(stuck().reason.find("makes another call first"), std::string::npos) << stuck().reason;
}

TEST_F(BranchingCalls, ADeclineWithACaughtUnknownDoesNotBookItsReversedCharge) {
  bool in_stock = false;
  service_.on_give = [&](Step& step, std::int64_t) {
    service_.ask(step, "charge", "gift", 100);
    try {
      service_.ask(step, "send", "notice");
    } catch (const Unknown&) {
      EXPECT_EQ(keys_["gift of a"].size(), 1U) << "only the first charge has a lost notice";
    }
    if (in_stock) return;
    service_.reverse(step, "gift");
    throw Error(Disposition::park, "sold out");
  };
  unanswered_ = "notice";
  EXPECT_GE(give(), 400);
  unanswered_.clear();
  in_stock = true;
  world_.advance(1min);
  expect_a_new_charge_only_after_a_dismissal();
}

TEST_F(BranchingCalls, TwoKindsOfErrorAreDifferentAnswers) {
  int runs = 0;
  service_.instead_of_pay = [&](Step& step) {
    ++runs;
    try {
      static_cast<void>(step.call("card one",
                                  [&](const std::string&) -> bool {
                                    throw Error(runs == 1 ? Disposition::retry : Disposition::park,
                                                runs == 1 ? "429" : "400");
                                  },
                                  {.keeps_keys = std::chrono::hours(6)}));
    } catch (const Error& error) {
      if (error.disposition() == Disposition::retry) {
        service_.ask(step, "send", "delay mail");
        throw;
      }
      service_.ask(step, "charge", "card two", 100);
    }
  };
  order();
  world_.advance(10min);
  EXPECT_EQ(standing("card two"), count("Paid"));
}

TEST_F(BranchingCalls, ADeclineAfterAChargeThatThrowsItsRefusalDoesNotBookIt) {
  bool funded = false;
  service_.on_give = [&](Step& step, std::int64_t) {
    service_.ask(step, "charge", "gift", 100);
    try {
      static_cast<void>(
          step.call("ship", [&](const std::string&) { return funded ? true : throw Error(Disposition::park, "400"); },
                    {.keeps_keys = std::chrono::hours(6)}));
    } catch (const Error&) {
      service_.reverse(step, "gift");
      throw;
    }
  };
  EXPECT_GE(give(), 400);
  funded = true;
  expect_a_new_charge_only_after_a_dismissal();
}

}  // namespace
}  // namespace patterns
