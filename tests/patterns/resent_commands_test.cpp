// A property test of one command that fails, gives up, is settled by an operator and is sent again, in any order.
#include "patterns/outside_calls.hpp"

#include <random>

namespace patterns {
namespace {

using namespace std::chrono_literals;

/// The command is the fair's pivot. It charges a deposit and then sends a receipt.
class FailingPivot final : public OutsideCalls {
 public:
  void run(std::uint32_t seed) {
    std::mt19937 random(seed);
    SetUp();
    order();
    service_.after_confirm = [this](Step& step) { finish_step(step); };
    provider_.inject([this](const std::string&, const std::string& request) {
      if (!request.starts_with("deposit") && !request.starts_with("receipt")) return FakeProvider::Fault::none;
      const bool deposit = request.starts_with("deposit");
      if (trouble_ == (deposit ? "deposit busy" : "receipt busy")) throw Error(Disposition::retry, "429");
      if (trouble_ == "request lost" && deposit) return FakeProvider::Fault::lose_request;
      return trouble_ == (deposit ? "deposit lost" : "receipt lost") ? FakeProvider::Fault::lose_answer
                                                                     : FakeProvider::Fault::none;
    });
    constexpr std::array troubles{"none",         "not yet",      "retry",        "bug",         "deposit busy",
                                  "receipt busy", "request lost", "deposit lost", "receipt lost"};
    for (int round = 0; round < 5; ++round) {
      trouble_ = troubles.at(random() % troubles.size());
      story_ += "; " + trouble_;
      const auto dice = random() % 4;
      const bool answered = dice < 2 && operate(dice == 0);
      if (answered || dice != 3) story_ += ", " + std::to_string(confirm());
      world_.advance(random() % 2 == 0 ? 1s : 2min);
    }
    trouble_ = "none";
    world_.advance(24h);
    judge();
  }

 private:
  void TestBody() override {}
  int confirm() { return send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "yes").status; }

  void finish_step(Step& step) {
    service_.ask(step, "send", "receipt for the deposit");
    if (trouble_ == "not yet") throw NotYet("the capture is pending");
    if (trouble_ == "retry") throw Error(Disposition::retry, "the cache is down");
    if (trouble_ == "bug") throw std::runtime_error("a bug");
  }

  std::vector<FakeProvider::Entry> deposits() {
    auto ledger = provider_.ledger();
    std::erase_if(ledger, [](const auto& entry) { return entry.request != "deposit of a"; });
    return ledger;
  }
  bool is_listed() { return std::ranges::count(unknown(), "deposit of a", &CallRecord::request) > 0; }

  /// Settles the deposit as the manual says. True if the command then has to be sent again.
  bool operate(bool reverses) {
    if (!is_listed()) return false;
    const auto listed = unknown();
    const auto key = std::ranges::find(listed, "deposit of a", &CallRecord::request)->key();
    const bool applied = !deposits().empty();
    if (applied && reverses) provider_.reverse("by hand", key);
    const bool stands = applied && deposits().front().reversals == 0;
    story_ += !applied ? ", dismissed" : stands ? ", answered" : ", reversed";
    EXPECT_TRUE(acts().settle_call(key, applied ? std::optional<std::string>(stands ? "1" : "0") : std::nullopt));
    return applied;
  }

  void judge() {
    const auto charges = deposits();
    ASSERT_LE(charges.size(), 1U) << story_;
    const bool paid = !charges.empty() && charges.front().reversals == 0;
    EXPECT_EQ(count("Confirmed") + count("Refunded"), 1U) << "the saga ends once" << story_;
    if (count("Confirmed") == 1)
      EXPECT_TRUE(paid && !is_listed()) << story_;
    else
      EXPECT_TRUE(!paid || is_listed()) << "a deposit is kept and not listed" << story_;
  }

  std::string trouble_;
  std::string story_;
};

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(ResentCommands, ChargeOnceAndLeaveNoChargeUnlisted) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 150 : std::stoul(wanted)); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    FailingPivot().run(seed);
  }
}

}  // namespace
}  // namespace patterns
