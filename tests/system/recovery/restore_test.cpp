#include "load/audit.hpp"
#include "load/load.hpp"
#include "system/recovery/fixture.hpp"

namespace quadrille {
namespace {

class RestoredDatabase : public RecoveryFixture {
 protected:
  void copy(const std::string& from, const std::string& to) {
    connections_.clear();
    support::copy_database(*system_, from, to);
  }
  /// The rows of a query, as one text.
  std::string rows(const std::string& select, const std::string& participant = "till") {
    return sql("SELECT string_agg(r::text, E'\\n' ORDER BY r::text) FROM (" + select + ") r", participant);
  }
  std::string state(const std::string& participant = "till") {
    return rows("SELECT id, subject, key, version, saga_id, causation_id, recorded_at, payload FROM quadrille.events",
                participant) +
           rows("SELECT step, key, causation_id FROM quadrille.deadlines", participant) +
           rows("SELECT resource, holder, amount FROM quadrille.holds", participant) +
           rows("TABLE quadrille.quantities", participant);
  }
  /// Leaves till stopped on a backup from before most of its work. Returns its state before the restore.
  std::string work_and_restore() {
    prepare_with({});
    launch();
    sell(2);
    send("Open", "expires after the backup");
    expect_each_charged_once();
    halt("till");
    copy("till", "backup");
    launch("till");
    fire_timers();
    order(1, "Charge:write");
    sell(4);
    send("Open", "armed after the backup");
    EXPECT_TRUE(in_time([&] { return count("events") == 10 && count("outbox") == 0; }));
    halt("till");
    auto before = state();
    copy("backup", "till");
    return before;
  }
};

TEST_F(RestoredDatabase, RefusesToStartUntilRecoveredAndChargesNoOneTwice) {
  const auto before = work_and_restore();
  const auto calls_before = calls().size();
  EXPECT_THAT(refusal(), ::testing::ContainsRegex("quadrille recover.*--program"));
  EXPECT_THAT(recover(1), HasSubstr("7 of its missing events"));
  EXPECT_THAT(recover(1, {"--apply"}), HasSubstr("these 7 items"));
  ::setenv("TICKETS_FOLDER", folder_.path().c_str(), 1);
  EXPECT_THAT(
      recover(1, {"--apply", "--program", "till=" + (binaries() / "tickets").string()}),
      ::testing::AllOf(HasSubstr("these 5 items"), HasSubstr("calls another system"), HasSubstr("Idempotency-Key")));
  EXPECT_EQ(state(), before);
  EXPECT_THAT(refusal(), HasSubstr("--accept"));
  recover(0, {"--apply", "--accept"});
  launch("till");
  send("Withdraw", "7 Charge:call");
  EXPECT_TRUE(in_time([&] { return history("7 Charge:call") == "Charged Refunded"; }));
  EXPECT_TRUE(charged(ordered_));
  EXPECT_EQ(calls().size(), calls_before);
}

TEST_F(RestoredDatabase, ArchiveSuppliesTheEventsWhenTheStreamIsLostToo) {
  work_and_restore();
  halt("desk");
  const auto calls_before = calls().size();
  const auto archive = (folder_.path() / "all.qarc").string();
  ASSERT_EQ(tool({"archive", "create", archive, "--nats-url", system_->nats().url()}).exit_code, 0);
  support::lose_nats_disk(*system_);
  recover(0, {"--apply", "--accept", "--archive", archive});
  EXPECT_EQ(count("events"), 10);
  launch();
  send("Withdraw", "7 Charge:call");
  EXPECT_TRUE(in_time([&] { return history("7 Charge:call") == "Charged Refunded"; }));
  EXPECT_EQ(calls().size(), calls_before);
}

TEST_F(RestoredDatabase, ARetriedStepWithoutAnEventIsListed) {
  start();
  order(1, "Charge:park Charge:write Charge:nothing");
  ASSERT_TRUE(in_time([&] { return count("waiting WHERE state = 4") == 1; }));
  halt("till");
  copy("till", "backup");
  release();
  sql("UPDATE quadrille.waiting SET state = 1, due_at = now()");
  launch("till");
  ASSERT_TRUE(in_time([&] { return count("waiting") == 0 && count("outbox") == 0; }));
  halt("till");
  copy("backup", "till");
  EXPECT_THAT(recover(1, {"--apply"}), HasSubstr("recorded nothing; check its holds and SQL"));
}

TEST_F(RestoredDatabase, EditedRetriesAreListedAndNeverRerun) {
  start();
  const auto edit = [&](const std::string& ticket) {
    const auto row = "waiting WHERE state = 4 AND key = '" + ticket + "'";
    ASSERT_TRUE(in_time([&] { return count(row) == 1; }));
    const auto file = folder_.path() / "payload.json";
    std::ofstream(file) << nlohmann::json{{"ticket", ticket}};
    const auto answer = tool({"parked", "retry", "--participant", "till", "--nats-url", system_->nats().url(),
                              "--message", sql("SELECT message_id FROM quadrille." + row), "--payload", file, "--who",
                              "ada", "--why", "wrong amount"});
    ASSERT_EQ(answer.exit_code, 0) << answer.output;
  };
  order(2, "Charge:park Charge:write");
  edit("1 Charge:park Charge:write");  // parked again, so the backup has the edit
  ASSERT_TRUE(in_time([&] { return count("waiting WHERE state = 4") == 2; }));
  halt("till");
  copy("till", "backup");
  release();
  sql("UPDATE quadrille.waiting SET state = 1, due_at = now() WHERE key < '2'");
  launch("till");
  edit("2 Charge:park Charge:write");
  ASSERT_TRUE(charged(2));
  ASSERT_TRUE(in_time([&] { return count("outbox") == 0; }));
  halt("till");
  copy("backup", "till");
  ::setenv("TICKETS_FOLDER", folder_.path().c_str(), 1);
  EXPECT_THAT(recover(1, {"--apply", "--program", "till=" + (binaries() / "tickets").string()}),
              HasSubstr("Only the review remains"));
  EXPECT_EQ(count("unproven WHERE reason LIKE 'ada edited the payload%'"), 2);
  EXPECT_EQ(count("quantities"), 0);
}

TEST_F(RestoredDatabase, CallUnderANewKeyIsListedIfItsResultIsLost) {
  start({{"QUADRILLE_LEASE_TIME", "2s"}});
  order(1, "Charge:refused Charge:note Charge:hang");
  order(1, "Charge:refused");
  ASSERT_TRUE(in_time([&] { return count("waiting WHERE state = 4") == 2; }));
  halt("till");
  copy("till", "backup");
  release();
  launch("till");
  ASSERT_EQ(tool({"parked", "retry", "--participant", "till", "--nats-url", system_->nats().url(), "--all", "--reason",
                  "400", "--who", "ada", "--why", "funds"})
                .exit_code,
            0);
  ASSERT_TRUE(called(1) && charged(1) && in_time([&] { return count("outbox") == 0; }));
  halt("till");
  copy("backup", "till");
  recover(1, {"--apply"});
  EXPECT_EQ(count("unproven WHERE reason LIKE '%under a new key%'"), 1);
}

TEST_F(RestoredDatabase, EventsWithoutAnyCopyAreListed) {
  prepare_with({});
  launch();
  halt("desk");
  copy("desk", "backup");
  launch("desk");
  sell(1);
  expect_each_charged_once();
  halt();
  copy("backup", "desk");
  support::lose_nats_disk(*system_);
  EXPECT_THAT(recover(1, {"--apply"}), HasSubstr("was handled by a subscriber and is lost"));
  recover(0, {"--apply", "--accept"});
  recover(0);
}

TEST_F(RestoredDatabase, RunningInstanceStopsWhenAFailoverLosesCommits) {
  start();
  sell(1);
  expect_each_charged_once();
  halt("till");
  sql("DELETE FROM quadrille.checkpoints");
  launch("till");
  await_checkpoints();
  sql("DELETE FROM quadrille.events");
  system_->process("till").signal(SIGSTOP);
  connections_.clear();
  system_->postgres().stop();
  system_->postgres().start();
  system_->process("till").signal(SIGCONT);
  EXPECT_NE(system_->process("till").wait(std::chrono::seconds(60)).value_or(0), 0);
  EXPECT_THAT(refusal(), HasSubstr("committed events have disappeared"));
}

TEST_F(RestoredDatabase, ShopGetsItsHoldsAndBalancesBack) {
  system_ = std::make_unique<dev::System>(
      support::on_shared_server({.folder = folder_.path(), .services = shop::shop_services(binaries())}));
  const shop::Opening opening{{{"ada", 1'000'000}, {"grace", 1'000'000}, {"ike", 1}},
                              {{"clock", 1'000}, {"telescope", 2}}};
  shop::open_shop(*system_, opening);
  system_->start_all();
  system_->await_all_ready();
  shop::Load load(*system_, opening, 29);
  const auto leave_holds_open = [&] {
    halt("inventory");
    load.place(12);
    ASSERT_TRUE(in_time([&] {
      return std::cmp_equal(count("events WHERE version = 1", "payment"), load.orders().size()) &&
             count("outbox", "payment") == 0;
    }));
    halt("payment");
  };
  const auto finish = [&] {
    launch("payment");
    launch("inventory");
    ASSERT_TRUE(shop::await_quiet(*system_, load.orders().size(), std::chrono::seconds(90)));
  };
  leave_holds_open();
  copy("payment", "backup");
  load.place(12);
  finish();
  leave_holds_open();
  ASSERT_GT(count("holds", "payment"), 0);
  const auto before = state("payment");
  copy("backup", "payment");
  load.place(5);
  Answer answer;
  EXPECT_TRUE(in_time([&] {
    answer = support::recover(*system_, "tests/contracts/shop",
                              {"--apply", "--program", "payment=" + (binaries() / "shop-payment").string()});
    return answer.exit_code < 2;
  }));
  ASSERT_EQ(answer.exit_code, 0) << answer.output;
  EXPECT_EQ(state("payment"), before);
  finish();
  EXPECT_THAT(shop::audit(*system_, opening, load.orders()), ::testing::IsEmpty());
}

}  // namespace
}  // namespace quadrille
