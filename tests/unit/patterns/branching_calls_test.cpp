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
  ASSERT_TRUE(acts().retry(stuck().message_id));
  world_.advance(1min);
  EXPECT_EQ(count("Paid"), 0U) << "it waits for an operator, also in a later attempt";
  provider_.reverse("by hand", key_of("card two"));
  EXPECT_TRUE(settle(key_of("card two"), std::nullopt));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(standing("receipt"), 1U);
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
    if (gives_up) throw NotYet("the capture is pending");
  };
  EXPECT_EQ(give(), 503);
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
    booked = step.outside("quote", [&](const std::string&) { return price; });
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
    const auto charge = step.idempotency_key();
    static_cast<void>(
        step.outside("cancel " + charge, [&](const std::string& key) { return provider_.reverse(key, charge), true; }));
    throw Error(Disposition::park, "sold out");
  };
  unanswered_ = "gift";
  EXPECT_EQ(give(), 503);
  unanswered_.clear();
  world_.advance(1min);  // the participant repeats the command, which declines
  EXPECT_EQ(provider_.ledger().at(0).reversals, 1U);
  in_stock = true;
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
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
    EXPECT_EQ(step.outside(request, [&](const std::string&) { return runs; }), runs);
    if (runs == 1) throw std::runtime_error("a bug");
  };
  order();
  world_.advance(1min);
  EXPECT_EQ(runs, 2);
}

/// Also with requests that contain a timestamp.
class RepeatedCalls : public BranchingCalls {
 protected:
  int clock_ = 0;
  bool stamped(Step& step, const std::string& what) {
    return step.outside(what + " at " + std::to_string(++clock_),
                        [&](const std::string& key) { return provider_.charge(key, what + " of a", 100); });
  }
  /// The next requests for `what` meet these faults.
  void script(const std::string& what, std::vector<Fault> faults) {
    provider_.inject([=](const std::string&, const std::string& request) mutable {
      if (!request.starts_with(what) || faults.empty()) return Fault::none;
      const auto fault = faults.front();
      faults.erase(faults.begin());
      return fault;
    });
  }
  int confirm() { return send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "yes").status; }
};

TEST_F(RepeatedCalls, ATimestampKeepsItsKeyAfterADismissal) {
  script("ticket", std::vector(1000, Fault::lose_request));
  service_.instead_of_pay = [&](Step& step) { stamped(step, "ticket"); };
  order();
  world_.advance(1min);
  ASSERT_EQ(standing("ticket"), 0U);
  script("ticket", {Fault::lose_answer, Fault::lose_answer, Fault::lose_answer});
  EXPECT_TRUE(settle(unknown().at(0).key(), std::nullopt));
  world_.advance(10min);
  EXPECT_EQ(standing("ticket"), 1U);
  EXPECT_EQ(count("Paid"), 1U);
}

TEST_F(RepeatedCalls, ATimestampKeepsItsKeyAfterADeclinedPivot) {
  order();
  service_.after_confirm = [&](Step& step) {
    if (!stamped(step, "fee")) throw Error(Disposition::park, "declined");
  };
  script("fee", {Fault::decline, Fault::lose_answer});
  service_.provider = [](auto&&...) { return true; };
  EXPECT_EQ(confirm(), 422);
  EXPECT_EQ(confirm(), 503);
  world_.advance(1h);
  EXPECT_EQ(standing("fee"), 1U);
  EXPECT_EQ(count("Confirmed"), 1U);
}

TEST_F(RepeatedCalls, AFreshTokenDoesNotDoubleAChargeWithATimestamp) {
  int runs = 0;
  service_.instead_of_pay = [&](Step& step) {
    ++runs;
    static_cast<void>(step.outside("token", [&](const std::string&) { return runs; }));
    stamped(step, "ticket");
    if (runs < 4) throw NotYet("the capture is pending");
  };
  order();
  world_.advance(10min);
  EXPECT_EQ(standing("ticket"), 1U);
}

TEST_F(RepeatedCalls, ADeclineWithACaughtUnknownDoesNotBookItsReversedCharge) {
  bool in_stock = false;
  service_.on_give = [&](Step& step, std::int64_t) {
    service_.ask(step, "charge", "gift", 100);
    try {
      service_.ask(step, "send", "notice");
    } catch (const Unknown&) {
      EXPECT_FALSE(in_stock);
    }
    if (in_stock) return;
    const auto charge = step.idempotency_key();
    static_cast<void>(
        step.outside("cancel " + charge, [&](const std::string& key) { return provider_.reverse(key, charge), true; }));
    throw Error(Disposition::park, "sold out");
  };
  unanswered_ = "notice";
  EXPECT_GE(give(), 400);
  unanswered_.clear();
  in_stock = true;
  world_.advance(1min);
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
}

TEST_F(RepeatedCalls, ADeclineWithABareKeyDoesNotBookItsReversedCharge) {
  bool in_stock = false;
  service_.on_give = [&](Step& step, std::int64_t) {
    const auto key = step.idempotency_key();
    EXPECT_TRUE(provider_.charge(key, "gift of a", 100));
    if (in_stock) return;
    provider_.reverse(key + ":cancel", key);
    throw Error(Disposition::park, "sold out");
  };
  EXPECT_EQ(give(), 422);
  in_stock = true;
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
}

TEST_F(RepeatedCalls, AChargeWithABareKeyIsListedAfterNotYet) {
  service_.on_give = [&](Step& step, std::int64_t) {
    EXPECT_TRUE(provider_.charge(step.idempotency_key(), "gift of a", 100));
    throw NotYet("the capture is pending");
  };
  EXPECT_EQ(give(), 503);
  world_.advance(1h);
  EXPECT_EQ(unknown().size(), 1U);
}

TEST_F(RepeatedCalls, AChargeWithABareKeyIsListedAfterATimeoutOfItsClient) {
  service_.on_give = [&](Step& step, std::int64_t) {
    EXPECT_TRUE(provider_.charge(step.idempotency_key(), "gift of a", 100));
    throw std::runtime_error("read timeout");
  };
  EXPECT_GE(give(), 400);
  world_.advance(1h);
  EXPECT_EQ(unknown().size(), 1U);
}

TEST_F(RepeatedCalls, TwoKindsOfErrorAreDifferentAnswers) {
  int runs = 0;
  service_.instead_of_pay = [&](Step& step) {
    ++runs;
    try {
      static_cast<void>(step.outside("card one", [&](const std::string&) -> bool {
        throw Error(runs == 1 ? Disposition::retry : Disposition::park, runs == 1 ? "429" : "400");
      }));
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

TEST_F(RepeatedCalls, ADeclineAfterAChargeThatThrowsItsRefusalGivesNewKeys) {
  bool funded = false;
  service_.on_give = [&](Step& step, std::int64_t) {
    service_.ask(step, "charge", "gift", 100);
    const auto charge = step.idempotency_key();
    try {
      static_cast<void>(step.outside(
          "ship", [&](const std::string&) { return funded ? true : throw Error(Disposition::park, "400"); }));
    } catch (const Error&) {
      static_cast<void>(step.outside("cancel " + charge,
                                     [&](const std::string& key) { return provider_.reverse(key, charge), true; }));
      throw;
    }
  };
  EXPECT_GE(give(), 400);
  funded = true;
  EXPECT_EQ(give(), 200);
  EXPECT_EQ(provider_.balance(), 100);
}

}  // namespace
}  // namespace patterns
