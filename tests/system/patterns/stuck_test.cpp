// A saga is STUCK only while an operator has something to repair.
#include "support/patterns/make.hpp"
#include "system/patterns/real_calls.hpp"

namespace patterns {
namespace {

/// Ships nothing. A crate is parked after its parcel was ordered, anything else before.
struct KioskWithoutCarrier : kiosk::Kiosk {
  kiosk::Opened open(const kiosk::OpenSale& sale, Step& step) override {
    if (sale.item().empty()) return step.refuse_command("name an item");
    return from<kiosk::Opened>(sale);
  }
  ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
    step.deadline("Lapse", std::chrono::hours(1));
    return from<kiosk::Charged>(sale);
  }
  ShipResult ship(const kiosk::Charged& sale, Step& step) override {
    step.log().warn("no carrier for ", sale.item(), '\n', 7);
    if (sale.item() == "later" && !std::exchange(has_waited, true))
      throw RetryAfter(std::chrono::minutes(30), "closed");
    if (sale.item() == "crate") step.call("parcel", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
    throw Error(Disposition::park, "no carrier");
  }
  kiosk::Refunded refund(const kiosk::SoldOut&, Step&) override { return {}; }
  bool has_waited = false;
};

class StuckSaga : public PatternSystem {
 protected:
  void SetUp() override {
    prepare({"kiosk"});
    const std::multimap<std::string, std::string> settings{{"nats-url", system_->nats_url("kiosk")},
                                                           {"database-url", system_->service_url("kiosk")}};
    runtime_ = std::make_unique<Runtime>(service_, settings);
    runtime_->start();
  }
  void TearDown() override { runtime_.reset(); }
  auto sell(const std::string& item) {
    return runtime_->submit("Open", make<kiosk::OpenSale>("id: 'a" + item + "' item: '" + item + "'"), "a" + item);
  }
  bool parks(int count) {
    return eventually([&] { return sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE state = 4") == count; });
  }
  std::string message_with(const std::string& reason) {
    pqxx::connection connection(system_->owner_url("kiosk"));
    return pqxx::nontransaction(connection)
        .exec("SELECT message_id FROM quadrille.waiting WHERE reason ~ '" + reason + "'")
        .at(0)
        .at(0)
        .as<std::string>();
  }
  int act(const std::string& action, const std::string& message) {
    return tool({"parked", action, "--participant", "kiosk", "--message", message, "--why", "a test", "--database-url",
                 system_->service_url("kiosk")})
        .exit_code;
  }

  KioskWithoutCarrier service_;
  std::unique_ptr<Runtime> runtime_;
};

TEST_F(StuckSaga, GoesOnWhenItsParkedStepCanNoLongerRun) {
  for (const auto* item : {"piano", "harp", "crate"}) sell(item);
  ASSERT_TRUE(parks(3));
  sql("kiosk", "UPDATE quadrille.deadlines SET due_at = now() WHERE key IN ('apiano', 'acrate')");
  ASSERT_TRUE(records("kiosk", "StepResumed", 1));
  EXPECT_TRUE(records("kiosk", "Refunded", 1)) << "it has waited behind the parked message";
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE stuck AND key IN ('aharp', 'acrate')"), 2);
  EXPECT_EQ(events("kiosk", "Shipped"), 0);
}

TEST_F(StuckSaga, ListsTheAnsweredCallOfItsParkedStep) {
  for (const auto* item : {"piano", "crate"}) sell(item);
  ASSERT_TRUE(parks(2));
  const auto operate = [&](std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--nats-url", system_->nats_url("operator")});
    return tool(arguments);
  };
  quadrille::Answer listed;
  ASSERT_TRUE(eventually([&] {  // the participant registers itself after its start
    listed = operate({"calls", "list", "--format", "json"});
    return listed.exit_code == 0 && listed.output.find("acrate") != std::string::npos;
  }));
  const auto calls = json::parse(listed.output);
  ASSERT_EQ(calls.size(), 1U);
  EXPECT_EQ(calls[0]["retried"], false);
  EXPECT_EQ(calls[0]["answered"], true);
  const std::string key = calls[0]["key"];
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE reason LIKE '%" + key + "'"), 1);
  ASSERT_EQ(act("discard", message_with(key)), 0);
  // On a busy machine, an answer over NATS can come too late.
  EXPECT_TRUE(eventually([&] {
    return operate({"status"}).output.find("1 outside call(s) that no step will record") != std::string::npos;
  }));
  EXPECT_TRUE(eventually([&] {
    operate({"calls", "settle", key, "--dismiss", "--why", "reversed by hand"});
    return sql("kiosk", "SELECT count(*) FROM quadrille.audit WHERE act = 'call:dismissed'") == 1;
  }));
}

TEST_F(StuckSaga, IsNotNeededForAnOperatorToEndAWait) {
  sell("later");
  ASSERT_TRUE(
      eventually([&] { return sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE reason ~ 'closed'") == 1; }));
  EXPECT_EQ(act("retry", message_with("closed")), 0);
  EXPECT_TRUE(parks(1));
}

TEST_F(StuckSaga, HasTheLogLinesOfItsStep) {
  ::testing::internal::CaptureStderr();
  const auto saga = sell("piano").saga_id;
  const bool is_parked = parks(1);
  runtime_.reset();
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::HasSubstr("no carrier for piano 7 saga=" + saga + " step=Ship event="));
  EXPECT_TRUE(is_parked);
}

TEST_F(StuckSaga, DoesNotBeginWithARefusedCommand) {
  EXPECT_THAT([&] { sell(""); }, ::testing::ThrowsMessage<Error>(::testing::HasSubstr("name an item")));
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM quadrille.events"), 0);
}

using SupersededCommand = PatternSystem;

TEST_F(SupersededCommand, LetsItsCompensationPassUnlessItsCallStands) {
  prepare({"claim", "cashier", "manager"}, true);
  start({"claim", "cashier", "manager", "tracker"});
  const auto token = folder_.path() / "system" / "tracker-token";
  std::vector<std::string> sagas;
  for (const auto* id : {"calls", "parks", "postpones"})
    sagas.push_back(json::parse(post("claim", "/start", {{"id", id}, {"cents", 100}}).body).at("saga_id"));
  ASSERT_TRUE(
      eventually([&] { return sql("manager", "SELECT count(*) FROM quadrille.waiting WHERE attempts > 0") == 3; }));
  for (const auto& saga : sagas) {
    quadrille::Answer answer;
    ASSERT_TRUE(eventually([&] {
      answer = tool({"saga", "cancel", saga, "--why", "a test", "--who", "ada", "--tracker",
                     "http://" + system_->http("tracker"), "--token-file", token.string()});
      return answer.exit_code == 0;
    })) << answer.output;
  }
  ASSERT_TRUE(records("claim", "ClaimCancelled", 2));
  EXPECT_EQ(total("cashier", "recovered"), 200);
  EXPECT_EQ(total("manager", "released"), 0);
  EXPECT_EQ(sql("manager", "SELECT count(*) FROM quadrille.waiting WHERE key <> 'calls'"), 0);
  EXPECT_EQ(sql("manager", "SELECT count(*) FROM quadrille.waiting WHERE state = 4 AND reason ~ 'no manager'"), 1);
}

}  // namespace
}  // namespace patterns
