// Commands that fail, give up, are settled by an operator and are sent again, in any order.
#include "support/patterns/outside_calls.hpp"

#include <random>

namespace patterns {
namespace {

using namespace std::chrono_literals;

/// The command charges a deposit and then sends a receipt. It is the fair's pivot, or a donation, which continues no
/// saga.
class FailingCommand final : public OutsideCalls {
 public:
  void run(std::uint32_t seed) {
    std::mt19937 random(seed);
    is_pivot_ = seed % 2 == 0;
    SetUp();
    order();
    service_.before_confirm = [this] { begin_step(); };
    service_.after_confirm = [this](Step& step) { finish_step(step); };
    service_.on_give = [this](Step& step, std::int64_t) {
      begin_step();
      const bool paid = service_.ask(step, "charge", "deposit", fair::deposit_cents);
      finish_step(step);
      static_cast<void>(step.add(paid ? "paid" : "unpaid", 1));
    };
    provider_.inject([this](const std::string&, const std::string& request) {
      if (!request.starts_with("deposit") && !request.starts_with("receipt")) return FakeProvider::Fault::none;
      const bool charges = request.starts_with("deposit");
      if (trouble_ == (charges ? "deposit busy" : "receipt busy")) throw Error(Disposition::retry, "429");
      if (trouble_ == "request lost" && charges) return FakeProvider::Fault::lose_request;
      return trouble_ == (charges ? "deposit lost" : "receipt lost") ? FakeProvider::Fault::lose_answer
                                                                     : FakeProvider::Fault::none;
    });
    constexpr std::array troubles{"none",         "not yet",      "refusal",       "retry",
                                  "bug",          "deposit busy", "receipt busy",  "request lost",
                                  "deposit lost", "receipt lost", "early not yet", "early refusal"};
    constexpr std::array<std::chrono::seconds, 5> pauses{1s, 1s, 2min, 2min, 25h};
    for (int round = 0; round < 6 && !is_over(); ++round) {
      trouble_ = troubles.at(random() % troubles.size());
      story_ += "; " + trouble_;
      if (const auto dice = random() % 6; dice < 4)
        operate(dice % 2 == 0 ? deposit : receipt, dice == 0, random() % 2 == 0);
      if (random() % 4 != 0) story_ += ", " + std::to_string(send_command());
      const auto pause = pauses.at(random() % pauses.size());
      story_ += ", " + std::to_string(pause.count()) + " s";
      // Only a command that has given up waits for long, because each repetition takes time to simulate.
      world_.advance(std::ranges::any_of(calls(), &CallRecord::is_open) ? std::min<std::chrono::seconds>(pause, 2min)
                                                                        : pause);
    }
    trouble_ = "none";
    world_.advance(24h);
    judge();
  }

 private:
  static constexpr const char* deposit = "deposit of a";
  static constexpr const char* receipt = "receipt for the deposit of a";

  void TestBody() override {}
  int send_command() {
    return is_pivot_ ? send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "yes").status
                     : send("Give", make<fair::Donate>("id: 'a' cents: 1"), "gift").status;
  }

  void begin_step() const {
    if (trouble_ == "early not yet") throw NotYet("the account is locked");
    if (trouble_ == "early refusal") throw Error(Disposition::park, "the account is closed");
  }
  void finish_step(Step& step) {
    service_.ask(step, "send", "receipt for the deposit");
    if (trouble_ == "not yet") throw NotYet("the capture is pending");
    if (trouble_ == "refusal") throw Error(Disposition::park, "the hall is full");
    if (trouble_ == "retry") throw Error(Disposition::retry, "the cache is down");
    if (trouble_ == "bug") throw std::runtime_error("a bug");
  }

  std::vector<CallRecord> calls() { return store().begin()->calls().of_jobs(std::vector<std::string>{"a"}, {}); }
  std::vector<FakeProvider::Entry> standing(const std::string& request) {
    auto ledger = provider_.ledger();
    std::erase_if(ledger, [&](const auto& entry) { return entry.request != request || entry.reversals > 0; });
    return ledger;
  }
  bool is_listed(const std::string& request) {
    return std::ranges::count(unknown(), request, &CallRecord::request) > 0;
  }
  std::int64_t total(const std::string& resource) {
    const auto found = store().begin()->quantities().find(resource);
    return found ? found->total : 0;
  }
  /// After that, its idempotency key expires.
  bool is_over() { return total("donations") > 0; }

  /// Tells the truth about a listed call, as the manual says.
  void operate(const std::string& request, bool reverses, bool dismisses) {
    if (!is_listed(request)) return;
    const auto listed = unknown();
    const auto& call = *std::ranges::find(listed, request, &CallRecord::request);
    const auto has_key = [&](const auto& entries) {
      return std::ranges::count(entries, call.key(), &FakeProvider::Entry::key) > 0;
    };
    const bool arrived = has_key(provider_.ledger());
    if (reverses && has_key(standing(request))) provider_.reverse("reversal of " + call.key(), call.key());
    std::optional<std::string> answer = has_key(standing(request)) ? "1" : "0";
    if (!arrived || (answer == "0" && dismisses && call.is_abandoned())) answer.reset();
    story_ += ", " + request + " settled with " + answer.value_or("nothing");
    EXPECT_TRUE(acts().settle_call(call.key(), answer)) << story_;
  }

  void judge() {
    const auto charges = standing(deposit);
    ASSERT_LE(charges.size(), 1U) << story_;
    EXPECT_LE(standing(receipt).size(), 1U) << story_;
    const bool paid = !charges.empty();
    EXPECT_EQ(count("Confirmed") + count("Refunded"), 1U) << "the saga ends once" << story_;
    if (count("Confirmed") == 1 || total("paid") == 1)
      EXPECT_TRUE(paid && !is_listed(deposit) && !is_listed(receipt)) << story_;
    else
      EXPECT_TRUE(!paid || is_listed(deposit)) << "a deposit is kept and not listed" << story_;
  }

  bool is_pivot_ = true;
  std::string trouble_;
  std::string story_;
};

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(ResentCommands, ChargeOnceAndLeaveNoChargeUnlisted) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 150 : std::stoul(wanted)); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    FailingCommand().run(seed);
  }
}

/// A donation whose step charges and then gives up.
class AbandonedCalls : public OutsideCalls {
 protected:
  void SetUp() override {
    OutsideCalls::SetUp();
    service_.on_give = [this](Step& step, std::int64_t cents) {
      service_.ask(step, "send", "thanks");
      if (charges_) service_.ask(step, "charge", "gift of " + std::to_string(cents), cents);
      if (gives_up_) throw Error(Disposition::park, "sold out");
    };
    ASSERT_EQ(give(5), 422);
    key_ = unknown().at(1).key();
    ASSERT_TRUE(settle(unknown().at(0).key(), std::nullopt));
    gives_up_ = false;
  }
  int give(int cents) {
    return send("Give", make<fair::Donate>("id: 'a' cents: " + std::to_string(cents)), "g").status;
  }

  bool charges_ = true;
  bool gives_up_ = true;
  std::string key_;
};

TEST_F(AbandonedCalls, StayListedAndCanBeCorrectedUntilTheyAreDismissed) {
  EXPECT_TRUE(settle(key_, "1"));
  EXPECT_TRUE(settle(key_, "0"));
  world_.advance(std::chrono::days(401));
  ASSERT_EQ(unknown().size(), 1U);
  EXPECT_EQ(unknown().at(0).answer, "0");
  EXPECT_TRUE(settle(key_, std::nullopt));
  EXPECT_TRUE(unknown().empty());
}

TEST_F(AbandonedCalls, AreFoundByAResendAtAnyAge) {
  world_.advance(72h);
  EXPECT_EQ(give(5), 200);
  EXPECT_EQ(provider_.balance(), 5);
  EXPECT_TRUE(unknown().empty());
}

TEST_F(AbandonedCalls, StayListedIfAnotherBodyUsesTheIdempotencyKey) {
  EXPECT_EQ(give(6), 200);
  EXPECT_EQ(provider_.balance(), 11);
  ASSERT_EQ(unknown().size(), 1U);
  EXPECT_EQ(unknown().at(0).key(), key_);
}

TEST_F(AbandonedCalls, StayListedAndFreeTheKeyIfTheCommandCommitsWithoutThem) {
  EXPECT_TRUE(settle(key_, "1"));
  charges_ = false;
  EXPECT_EQ(give(5), 200);
  world_.advance(72h);
  charges_ = true;
  EXPECT_EQ(give(6), 200);
  ASSERT_EQ(unknown().size(), 1U);
  EXPECT_EQ(unknown().at(0).key(), key_);
}

TEST_F(OutsideCalls, ADeclinedCommandLeavesItsProviderKeyToNoOtherBody) {
  order();
  service_.after_confirm = [&](Step& step) {
    service_.ask(step, "send", "notice");
    if (keys_["deposit of a"].empty()) throw Error(Disposition::park, "the visitor is unknown");
  };
  EXPECT_EQ(send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: false"), "k").status, 422);
  EXPECT_EQ(send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "k").status, 201);
  EXPECT_NE(keys_["deposit of a"].at(0), keys_["notice of a"].at(0));
}

}  // namespace
}  // namespace patterns
