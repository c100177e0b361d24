#include "system/recovery/fixture.hpp"

namespace quadrille {
namespace {

class BrokerLoss : public RecoveryFixture {
 protected:
  void back_up(const std::string& stream = "EVT", const std::string& account = "$G") {
    files_ = support::stream_files(*system_, stream, account);
    support::copy_nats_folder(*system_, files_, folder_.path() / "older");
  }
  void lose_tail() { support::copy_nats_folder(*system_, folder_.path() / "older", files_); }
  void deploy(std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {"deploy", contracts, "--nats-url", system_->nats_url("deployer")});
    const auto answer = tool(arguments);
    ASSERT_EQ(answer.exit_code, 0) << answer.output;
  }
  /// Leaves both participants stopped, with five orders that till has not received.
  void sell_and_stop(const std::string& stream = "EVT", const std::string& account = "$G") {
    launch();
    sell(6);
    expect_each_charged_once();
    halt();
    back_up(stream, account);
    launch();
    sell(20);
    expect_each_charged_once();
    await_checkpoints();
    halt("till");
    sell(5);
    halt("desk");
  }
  void prepare_restricted() {
    dev::System::Options options{.nats_config = tool({"export", contracts, "--format", "nats-permissions"}).output};
    for (const auto* user : {"deployer", "desk", "till"}) options.nats_passwords[user] = "secret";
    for (const std::string user : {"DEPLOYER", "OPERATOR", "TRACKER", "DESK", "TILL"})
      options.nats_environment[user + "_PASSWORD"] = "secret";
    prepare_with(options);
    deploy();
  }
  void grow_stream() {
    const jetstream::ServerApi api({.url = system_->nats_url("deployer"), .client_name = "deployer"});
    for (int i = 0; i < 100; ++i)
      ASSERT_TRUE(api.request({"evt.0.other.other.Noise", {}, "x"}, std::chrono::seconds(60)));
  }
  void expect_command_repairs(const std::string& finding) {
    EXPECT_THAT(recover(1), HasSubstr(finding));
    EXPECT_THAT(recover(1), HasSubstr(finding)) << "without --apply nothing changes";
    const auto output = recover(0, {"--apply"});
    EXPECT_EQ(output.find(finding), output.rfind(finding)) << output;
    EXPECT_THAT(recover(0, {"--apply"}), ::testing::Not(HasSubstr("Verifying")));
    EXPECT_EQ(nats("STREAM.INFO.EVT")["state"]["messages"], count("events") + count("events", "desk"));
    launch();
    sell(3);
    expect_each_charged_once();
  }

  std::filesystem::path files_;
};

TEST_F(BrokerLoss, RunningParticipantsRecoverFromALostTail) {
  prepare_with({});
  sell_and_stop();
  launch();
  lose_tail();
  sell(8);
  expect_each_charged_once();
  EXPECT_TRUE(in_time([&] { return support::recover(*system_, contracts, {}).exit_code == 0; }));
}

TEST_F(BrokerLoss, ParticipantNoticesALostTailAfterTheStreamHasRegrown) {
  prepare_with({});
  sell_and_stop();
  lose_tail();
  launch("desk");
  sell(20);
  grow_stream();
  launch("till");
  expect_each_charged_once();
  EXPECT_THAT(content(system_->log("till")), HasSubstr("shortened or replaced"));
}

TEST_F(BrokerLoss, ReplacedStreamIsRefilledWithoutReplayingHistoryToALateSubscriber) {
  prepare_with({});
  launch("desk");
  send("Order", "before till subscribed");
  sell(0);
  launch("till");
  sell(3);
  expect_each_charged_once();
  await_checkpoints();
  halt("till");
  sell(3);
  support::lose_nats_disk(*system_);
  ASSERT_TRUE(in_time([&] { return nats("STREAM.INFO.EVT").value("/state/messages"_json_pointer, 0) == 7; }));
  launch("till");
  send("Withdraw", "before till subscribed");
  EXPECT_TRUE(in_time([&] { return count("waiting") == 1; }));
  expect_each_charged_once();
  EXPECT_EQ(history("before till subscribed"), "");
}

TEST_F(BrokerLoss, RestrictedParticipantsNameTheCommand) {
  prepare_restricted();
  support::copy_database(*system_, "till", "backup");
  sell_and_stop("EVT", "deployer");
  lose_tail();
  grow_stream();
  launch("till");
  EXPECT_TRUE(reports("till", "quadrille recover --apply"));
  halt("till");
  recover(0, {"--apply"});
  launch();
  expect_each_charged_once();
  EXPECT_EQ(count("identity WHERE stream_alarm = ''"), 1);
  halt();
  support::copy_database(*system_, "backup", "till");
  EXPECT_THAT(refusal(), HasSubstr("older backup"));
}

class RestrictedBacklog : public BrokerLoss {
 protected:
  void SetUp() override {
    prepare_restricted();
    launch();
    await_checkpoints();
    halt("till");
    send("Order", "a");
    send("Withdraw", "a");
    sell(0);
    back_up("EVT", "deployer");
    send("Order", "a");
    await_checkpoints();
    ASSERT_EQ(count("identity WHERE stream_alarm = ''", "desk"), 1) << "a restart of NATS is no loss";
  }
  /// Leaves NATS stopped and without desk's last event. The outbox of desk has more events on the same subject.
  void lose_tail_behind_a_backlog() {
    system_->nats().stop();
    std::filesystem::remove_all(files_);
    std::filesystem::copy(folder_.path() / "older", files_);
    send("Withdraw", "a");
    send("Order", "a");
  }
  void expect_report_and_repair() {
    ASSERT_TRUE(reports("desk", "has lost messages"));
    sell(0);
    halt("desk");
    recover(0, {"--apply"});
    launch();
    EXPECT_TRUE(in_time([&] { return history("a") == "Charged Refunded Charged Refunded Charged"; }));
    EXPECT_EQ(count("identity WHERE stream_alarm = ''", "desk"), 1);
  }
};

TEST_F(RestrictedBacklog, DoesNotHideALossFromARunningParticipant) {
  // The lock holds the periodic check back until the relay has published.
  pqxx::connection connection(system_->owner_url("desk"));
  pqxx::work lock(connection);
  lock.exec("LOCK quadrille.checkpoints");
  lose_tail_behind_a_backlog();
  system_->nats().start();
  sell(0);
  lock.commit();
  expect_report_and_repair();
}

TEST_F(RestrictedBacklog, DoesNotHideALossFromAStartingParticipant) {
  lose_tail_behind_a_backlog();
  system_->process("desk").kill();
  system_->nats().start();
  grow_stream();
  std::filesystem::remove(system_->log("desk"));
  launch("desk");
  const auto log = content(system_->log("desk"));
  EXPECT_LT(log.find("has lost messages"), log.find(" leases")) << "the check must precede the relay:\n" << log;
  expect_report_and_repair();
}

TEST_F(BrokerLoss, CommandRepairsADeletedStream) {
  prepare_with({});
  sell_and_stop();
  nats("STREAM.DELETE.EVT");
  system_->nats().stop();  // ends the removal of its files
  system_->nats().start();
  expect_command_repairs("stream EVT is missing");
}

TEST_F(BrokerLoss, PublishersSendEventsAgainThatHaveExpiredUnread) {
  prepare_restricted();
  launch();
  sell(3);
  expect_each_charged_once();
  await_checkpoints();
  halt("till");
  sell(5);
  // A publisher that starts sends the events after its checkpoint again, even if no subscriber asks for them.
  ASSERT_TRUE(in_time([&] { return count("checkpoints WHERE published >= 8", "desk") > 0; }));
  edit_stream({{"max_age", 1'000'000'000}, {"duplicate_window", 1'000'000'000}});
  ASSERT_TRUE(in_time([&] { return nats("STREAM.INFO.EVT")["state"]["messages"] == 0; }));
  edit_stream({{"max_age", 0}});
  halt("desk");
  launch("till");
  EXPECT_TRUE(reports("till", "not all publishers have sent those events again"));

  launch("desk");
  expect_each_charged_once();
  EXPECT_TRUE(in_time([&] { return count("identity WHERE stream_alarm = ''") == 1; }));
}

TEST_F(BrokerLoss, ASubscriberThatHasNeverRunGetsWhatHasLeftTheStreamAlsoIfTheClocksDiffer) {
  prepare_restricted();
  launch("desk");
  sell(5);
  ASSERT_TRUE(in_time([&] { return count("checkpoints WHERE published >= 5", "desk") > 0; }));
  halt("desk");
  edit_stream({{"duplicate_window", 1'000'000'000}});
  nats("STREAM.PURGE.EVT", {{"keep", 1}});
  sql("UPDATE quadrille.events SET recorded_at = recorded_at + interval '1 hour'; "
      "UPDATE quadrille.checkpoints SET taken_at = taken_at + interval '1 hour'; "
      "ALTER TABLE quadrille.checkpoints ALTER taken_at SET DEFAULT clock_timestamp() + interval '1 hour'",
      "desk");
  launch();
  expect_each_charged_once();
}

TEST_F(BrokerLoss, CommandRepairsAPurgedStreamAlsoAfterAnInterruption) {
  prepare_with({});
  sell_and_stop();
  nats("STREAM.PURGE.EVT");
  embedded::ChildProcess first(
      {.arguments = {binaries() / "quadrille", "recover", root() / contracts, "--apply", "--nats-url",
                     system_->nats_url("deployer"), "--database-url", system_->owner_url("till")},
       .output = folder_.path() / "first"});
  ASSERT_TRUE(eventually(
      [&] { return !first.running() || nats("STREAM.INFO.EVT")["config"]["duplicate_window"] < 1'000'000'000; }));
  first.kill();
  expect_command_repairs("desk: 31 events are missing");
}

TEST_F(BrokerLoss, CommandReportsWhatItRepairedAndWhatItDidNotCompare) {
  start();
  sell(2);
  halt();
  nats("STREAM.PURGE.EVT");
  std::string output;
  EXPECT_TRUE(in_time([&] {
    const auto answer = tool({"recover", contracts, "--apply", "--nats-url", system_->nats().url(), "--database-url",
                              system_->owner_url("desk")});
    output += answer.output;
    return answer.exit_code == 0;
  }));
  EXPECT_THAT(output, HasSubstr("desk: republished 2 events"));
  EXPECT_THAT(output, HasSubstr("Not compared: till."));
  EXPECT_THAT(output, ::testing::Not(HasSubstr("Nothing is missing.")));
}

TEST_F(BrokerLoss, CommandRepairsALostTail) {
  prepare_with({});
  sell_and_stop();
  lose_tail();
  expect_command_repairs("desk: 25 events are missing");
}

TEST_F(BrokerLoss, CommandRepairsALostDiskWithItsLayout) {
  prepare_with({});
  deploy({"--partitions", "32", "--streams", "2"});
  sell_and_stop();
  support::lose_nats_disk(*system_);
  expect_command_repairs("stream EVT_1 is missing");
}

TEST_F(BrokerLoss, CommandRepairsTheTailOfOneOfSeveralStreams) {
  prepare_with({});
  deploy({"--streams", "2"});
  sell_and_stop("EVT_1");
  lose_tail();
  recover(1);
  recover(0, {"--apply"});
  launch();
  sell(6);
  expect_each_charged_once();
  halt();
  recover(0, {"--apply"});
  EXPECT_GE(nats("STREAM.INFO.EVT")["state"]["messages"], 2 * ordered_);
}

TEST_F(BrokerLoss, CommandRetriesAMessageParkedForAGap) {
  start();
  send("Order", "a");
  ASSERT_TRUE(charged(1));
  await_checkpoints();
  halt("till");
  send("Withdraw", "a");
  await_checkpoints();
  nats("STREAM.PURGE.EVT");
  send("Order", "a");
  launch("till");
  EXPECT_TRUE(reports("till", "was purged"));
  ASSERT_TRUE(in_time([&] {
    sql("UPDATE quadrille.waiting SET due_at = now(), first_failed_at = now() - interval '1 hour'");
    return count("waiting WHERE state = 4") == 1;
  }));
  EXPECT_THAT(recover(1), HasSubstr("1 messages are parked"));
  recover(0, {"--apply"});
  EXPECT_TRUE(in_time([&] { return history("a") == "Charged Refunded Charged"; }));
  EXPECT_EQ(count("identity WHERE stream_alarm = ''"), 1);
}

}  // namespace
}  // namespace quadrille
