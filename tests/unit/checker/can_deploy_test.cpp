// `quadrille can-deploy` as a user runs it: the shop against edited copies of itself.
#include "local_servers/embedded/child_process.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

using ::testing::HasSubstr;

class CanDeploy : public ::testing::Test {
 protected:
  /// A copy of the shop's contracts.
  fs::path shop(const std::string& name) const {
    const auto copy = folder_.path() / name / "shop";
    fs::create_directories(copy.parent_path());
    fs::copy(root() / "tests/contracts/shop", copy, fs::copy_options::recursive);
    return copy;
  }
  static void replace(const fs::path& file, const std::string& old, const std::string& by) {
    auto text = content(file);
    const auto at = text.find(old);
    ASSERT_NE(at, std::string::npos) << old << " is not in " << file;
    std::ofstream(file) << text.replace(at, old.size(), by);
  }
  /// Inventory has an event more, and says it where it dispatches.
  static void say_packed(const fs::path& shop, bool says = true) {
    std::ofstream(shop / "inventory/v1/inventory_events.proto", std::ios::app)
        << "message StockPacked {\n"
        << (says ? "" : "  option deprecated = true;\n")
        << "  option (quadrille.v1.event) = {};\n  string order_id = 1 [(quadrille.v1.field).key = true];\n}\n";
    if (says)
      replace(shop / "inventory/v1/inventory.proto", "StockDispatched dispatched = 1;",
              "StockDispatched dispatched = 1;\n  StockPacked packed = 2;");
  }
  /// Shipping listens to it.
  static void hear_packed(const fs::path& shop) {
    const auto file = shop / "shipping/v1/shipping.proto";
    replace(file, "import \"shop/", "import \"shop/inventory/v1/inventory_events.proto\";\nimport \"shop/");
    replace(
        file, "service ShippingSteps {\n",
        "message NoteOutcome {\n  quadrille.v1.Nothing nothing = 1;\n}\nservice ShippingSteps {\n"
        "  rpc Note(shop.inventory.v1.StockPacked) returns (NoteOutcome) {\n    option (quadrille.v1.step) = { kind: "
        "OBSERVER };\n  }\n");
  }
  static Answer ask(const fs::path& candidate, const fs::path& deployed, const std::vector<std::string>& more = {}) {
    std::vector<std::string> arguments{"can-deploy", candidate.string(), "--deployed", deployed.string()};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return tool(arguments);
  }

  embedded::TemporaryFolder folder_;
};

TEST_F(CanDeploy, LetsAConsumerGoBeforeWhoWillSayWhatItHears) {
  const auto next = shop("next");
  say_packed(next, false);
  hear_packed(next);
  const auto answer = ask(next / "shipping", "tests/contracts/shop");
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
  EXPECT_THAT(answer.output, HasSubstr("warning QDR101"));
}

TEST_F(CanDeploy, LetsWhoSaysAnEventFallSilentBeforeItsConsumer) {
  const auto now = shop("now");
  say_packed(now);
  hear_packed(now);
  const auto next = shop("next");
  say_packed(next, false);
  const auto answer = ask(next / "inventory", now);
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
  EXPECT_THAT(answer.output, HasSubstr("warning QDR101: shipping.Note waits for shop.inventory.v1.StockPacked"));
  EXPECT_THAT(answer.output, HasSubstr("deploy in this order: inventory\nyes: it can be deployed"));
  // Then the consumer: it is not heard any more, nor said.
  const auto silent = shop("silent");
  say_packed(silent, false);
  hear_packed(silent);
  const auto last = ask(next / "shipping", silent);
  EXPECT_EQ(last.exit_code, 0) << last.output;
}

TEST_F(CanDeploy, KeepsAnEventThatASagaNeeds) {
  const auto next = shop("next");
  replace(next / "payment/v1/payment.proto", "PaymentCaptured captured = 1;", "quadrille.v1.Nothing captured = 1;");
  const auto answer = ask(next / "payment", "tests/contracts/shop");
  EXPECT_EQ(answer.exit_code, 1) << answer.output;
  EXPECT_THAT(answer.output, HasSubstr("error QDR110"));
}

TEST_F(CanDeploy, HoldsNothingAgainstACandidateThatRunsAlready) {
  const auto faulty = build_folder() / "rule-examples/QDR101/faulty";
  EXPECT_EQ(tool({"check", faulty.string()}).exit_code, 1);
  EXPECT_EQ(ask(faulty, faulty).output, "nothing to deploy: no participant changed\nyes: it can be deployed\n");
}

TEST_F(CanDeploy, TakesAStepAwayWhereNoSagaWaits) {
  const auto next = shop("next");
  replace(next / "shipping/v1/shipping.proto", "rpc Book(", "rpc Post(");
  EXPECT_EQ(ask(next, "tests/contracts/shop").exit_code, 1) << "nobody knows who waits";
  const auto traffic = folder_.path() / "traffic.ndjson";
  const auto said = [&](const std::string& type, const std::string& source, const std::string& id,
                        const std::string& cause) {
    std::ofstream(traffic, std::ios::app)
        << R"({"id": ")" << id << R"(", "type": "shop.)" << type << R"(", "source": ")" << source << R"(", "stream": ")"
        << source << R"(-o1", "version": 1, "saga": "s1", "cause": ")" << cause
        << R"(", "time": "2026-12-01T10:00:00Z"})"
        << "\n";
  };
  said("order.v1.OrderPlaced", "order", "e1", "");
  const auto answer = ask(next, "tests/contracts/shop", {"--file", traffic.string()});
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
  EXPECT_THAT(answer.output,
              HasSubstr("shipping.Book was removed: sagas in flight that reach it hang; no saga in flight"));
  said("payment.v1.PaymentCaptured", "payment", "e2", "e1");
  const auto refused = ask(next, "tests/contracts/shop", {"--file", traffic.string()});
  EXPECT_EQ(refused.exit_code, 1) << refused.output;
  EXPECT_THAT(refused.output, HasSubstr("1 sagas in flight wait there"));
}

TEST_F(CanDeploy, KeepsATriggerThatIsStillEmittedAlthoughNoSagaWaitsForIt) {
  const auto next = shop("next");
  replace(next / "shipping/v1/shipping.proto", "v1.PaymentCaptured)", "v1.PaymentAuthorized)");
  const auto traffic = folder_.path() / "traffic.ndjson";
  std::ofstream(traffic) << "";
  const auto answer = ask(next, "tests/contracts/shop", {"--file", traffic.string()});
  EXPECT_EQ(answer.exit_code, 1) << answer.output;
  EXPECT_THAT(answer.output, HasSubstr("error QDR174: shipping.Book no longer consumes"));
  EXPECT_THAT(answer.output, HasSubstr("PaymentCaptured is still emitted"));
}

TEST_F(CanDeploy, ComparesOnlyWhatTheCandidateDeclares) {
  EXPECT_EQ(ask("tests/contracts/shop/payment", "tests/contracts/shop").output,
            "nothing to deploy: no participant changed\nyes: it can be deployed\n");
  const auto next = shop("next");
  replace(next / "order/v1/order.proto", "deadline: { seconds: 86400 }", "deadline: { seconds: 0 }");
  EXPECT_THAT(ask(next / "order", "tests/contracts/shop").output, HasSubstr("had a deadline of 24 h and has none now"));
}

}  // namespace
}  // namespace quadrille
