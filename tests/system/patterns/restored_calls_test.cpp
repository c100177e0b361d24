// Outside calls and copies after a database has been restored from a backup.
#include "system/patterns/real_calls.hpp"

namespace patterns {
namespace {

using quadrille::testing::SagaState;

class RestoredCalls : public RealCalls {
 protected:
  void copy_database(const std::string& participant, const std::string& from, const std::string& to) {
    system_->process(participant).stop();
    connections_.clear();
    pqxx::connection admin(system_->owner_url(participant) + " dbname=postgres");
    pqxx::nontransaction(admin).exec("DROP DATABASE IF EXISTS " + to + " WITH (FORCE)");
    pqxx::nontransaction(admin).exec("CREATE DATABASE " + to + " TEMPLATE " + from);
  }
  void back_up(const std::string& participant) {
    copy_database(participant, participant, "backup");
    start({participant});
  }
  /// Leaves the participant stopped.
  void restore(const std::string& design, const std::string& participant) {
    ASSERT_TRUE(eventually([&] { return sql(participant, "SELECT count(*) FROM quadrille.outbox") == 0; }));
    copy_database(participant, "backup", participant);
    const auto answer =
        tool({"recover", "tests/support/patterns/" + design, "-I", "tests/support/patterns", "--apply", "--accept",
              "--program", participant + "=" + (folder_.path() / participant).string(), "--database-url",
              system_->owner_url(participant), "--nats-url", system_->nats_url("deployer")});
    ASSERT_EQ(answer.exit_code, 0) << answer.output;
  }
  /// The answers to requests that contain `lost` are lost.
  void lose(const std::string& lost, const std::string& declined = "nothing") {
    provider_.inject([=](const std::string&, const std::string& request) {
      return request.find(lost) != std::string::npos ? FakeProvider::Fault::lose_answer
             : request.starts_with(declined)         ? FakeProvider::Fault::decline
                                                     : FakeProvider::Fault::none;
    });
  }
  bool has_applied(const std::string& request) {
    return eventually(
        [&] { return std::ranges::count(provider_.ledger(), request, &FakeProvider::Entry::request) > 0; });
  }
  std::vector<std::string> violations(SagaState state) {
    return provider_.violations([&](const std::string&) { return state; });
  }
};

TEST_F(RestoredCalls, ACommandThatWasOpenInTheBackupDoesNotRunAgain) {
  prepare_fair();
  start({"fair"});
  lose("registration");
  const json order{{"id", "a"}};
  const httplib::Headers key{{"Idempotency-Key", std::to_string(std::hash<json>()(order))}};
  static_cast<void>(
      httplib::Client("http://" + system_->http("fair")).Post("/Order", key, order.dump(), "application/json"));
  ASSERT_TRUE(has_applied("registration of a"));
  back_up("fair");
  lose("nothing");
  ASSERT_TRUE(records("fair", "Invited", 1));
  restore("fair", "fair");
  EXPECT_EQ(sql("fair", "SELECT count(*) FROM quadrille.waiting WHERE kind = 'command'"), 0);
  EXPECT_EQ(sql("fair", "SELECT count(*) FROM quadrille.calls WHERE stage = 1"), 0);
  start({"fair"});
  EXPECT_TRUE(post("fair", "/Order", order).has_header("Idempotency-Replayed"));
  EXPECT_EQ(events("fair", "Ordered"), 1);
}

TEST_F(RestoredCalls, ASecondTriggerGetsAKeyOfItsOwn) {
  prepare_fair();
  start({"fair"});
  back_up("fair");
  lose("seat");
  post("fair", "/Order", {{"id", "a"}, {"seats", 1}});
  ASSERT_TRUE(records("fair", "SeatWanted", 1));
  restore("fair", "fair");
  lose("nothing");
  start({"fair"});
  EXPECT_TRUE(has_applied("invitation mail of a"));
  EXPECT_THAT(violations(SagaState::completed), ::testing::IsEmpty());
}

TEST_F(RestoredCalls, AnInterruptedCompensationRepeatsWithTheSameKeys) {
  prepare_fair();
  start({"fair"});
  back_up("fair");
  lose("nothing", "seat 1");
  post("fair", "/Order", {{"id", "a"}, {"seats", 3}});
  ASSERT_TRUE(records("fair", "Invited", 1));
  const auto ledger = provider_.ledger();
  lose(std::ranges::find(ledger, "seat 3 of a", &FakeProvider::Entry::request)->key);
  post("fair", "/confirmed", {{"id", "d"}, {"data", {{"id", "a"}}}});
  ASSERT_TRUE(eventually([&] { return provider_.balance() == fair::ticket_cents; }));
  restore("fair", "fair");
  lose("nothing");
  start({"fair"});
  ASSERT_TRUE(records("fair", "Refunded", 1));
  EXPECT_THAT(violations(SagaState::cancelled), ::testing::IsEmpty());
}

TEST_F(RestoredCalls, AStuckCopyIsResumedAndADiscardedOneStaysAway) {
  prepare({"billing"});
  store_ = std::make_unique<jetstream::ServerApi>(store_login());
  store_api("CREATE.STORE", {{"name", "STORE"}, {"subjects", {"store.events"}}});
  json pack{{"name", "PACK"}, {"subjects", {"store.pack"}}, {"max_msgs", 1}, {"discard", "new"}};
  store_api("CREATE.PACK", pack);
  start({"billing"});
  back_up("billing");
  store_publishes("basket.bought", 1);
  ASSERT_TRUE(eventually([&] { return copies() == 1; }));
  for (const int order : {2, 3}) store_publishes("basket.bought", order);
  ASSERT_TRUE(records("billing", "StepStuck", 2));
  const auto id = pqxx::nontransaction(connections_.at("billing"))
                      .exec("SELECT message_id FROM quadrille.waiting WHERE key = '3'")[0][0]
                      .as<std::string>();
  ASSERT_TRUE(eventually([&] {
    operate({"parked", "discard", "--participant", "billing", "--message", id, "--why", "packed by hand"});
    return events("billing", "StepResumed") == 1;
  }));
  restore("retail", "billing");
  pack["max_msgs"] = -1;
  store_api("UPDATE.PACK", pack);
  start({"billing"});
  EXPECT_TRUE(eventually([&] { return sql("billing", "SELECT count(*) FROM quadrille.waiting") == 0; }));
  EXPECT_EQ(copies(), 2U);
  EXPECT_EQ(events("billing", "StepResumed"), 2);
}

}  // namespace
}  // namespace patterns
