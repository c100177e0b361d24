#include "core/layout.hpp"

#include "jetstream/server_api.hpp"
#include "system/engine/ticket_system.hpp"

#include <atomic>

namespace quadrille {
namespace {

class Scaling : public TicketSystem {
 protected:
  Answer on_nats(std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--nats-url", system_->nats_url("")});
    return tool(std::move(arguments));
  }
  std::jthread keep_ordering(std::atomic<int>& sent) {
    return std::jthread([this, &sent](const std::stop_token& stopping) {
      for (; !stopping.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
        const auto key = new_uuid();
        ASSERT_TRUE(eventually([&] { return post("Order", std::to_string(sent % 40), key).status == 201; }));
        ++sent;
      }
    });
  }
  Answer deploy(const std::string& partitions, const std::string& streams, const std::string& replicas = "1") {
    return on_nats({"deploy", "tests/system/engine/tickets", "--partitions", partitions, "--streams", streams,
                    "--replicas", replicas});
  }
};

TEST_F(Scaling, PartitionsAndStreamsGrowUnderLoadOnACluster) {
  prepare({}, 3);
  system_->start_all();
  system_->await_all_ready();
  std::atomic<int> sent = 0;
  auto client = keep_ordering(sent);
  for (const auto& [partitions, streams] : {std::pair{20, 2}, std::pair{24, 3}}) {
    const auto answer = deploy(std::to_string(partitions), std::to_string(streams), "3");
    ASSERT_EQ(answer.exit_code, 0) << answer.output;
    ASSERT_TRUE(eventually([&, wanted = partitions] { return metric("lanes_held") == wanted; }));
    ASSERT_TRUE(eventually([&, wanted = sent + 80] { return count("events") >= wanted; }));
  }
  client = std::jthread();
  ASSERT_TRUE(charged(sent));
  EXPECT_EQ(sql("SELECT string_agg(causation_id, ' ' ORDER BY key, version) FROM quadrille.events"),
            sql("SELECT string_agg(id::text, ' ' ORDER BY key, version) FROM quadrille.events", "desk"));
  EXPECT_EQ(count("waiting"), 0);
  // Readers of EVT see the events of all streams.
  const auto last = sql("SELECT id FROM quadrille.events ORDER BY position DESC LIMIT 1", "desk");
  EXPECT_TRUE(eventually([&] { return on_nats({"where", last}).output.find("acknowledged") != std::string::npos; }))
      << on_nats({"where", last}).output;
}

TEST_F(Scaling, NewDeploymentHasOnePartitionAndIsRaisedUnderLoad) {
  start();
  system_->start("till", 1);
  system_->await_ready("till", 1);
  EXPECT_TRUE(eventually([&] {
    return on_nats({"status", "--format=table"}).output.find("till has more instances than partitions (1)") !=
           std::string::npos;
  }));
  EXPECT_TRUE(eventually([&] {
    return on_nats({"status", "--format=json"}).output.find("till has more instances") != std::string::npos;
  }));
  order(8, "Charge:call Charge:wait");  // unacknowledged during the change
  ASSERT_TRUE(called(8));
  std::atomic<int> sent = 0;
  auto client = keep_ordering(sent);
  ASSERT_TRUE(eventually([&] { return sent > 40; }));
  const auto answer = deploy("16", "1");
  ASSERT_EQ(answer.exit_code, 0) << answer.output;
  release();
  ASSERT_TRUE(eventually([&] { return metric("lanes_held") == 8 && metric("lanes_held", "", 1) == 8; }));
  client = std::jthread();
  ASSERT_TRUE(charged(sent + 8));
  EXPECT_EQ(sql("SELECT string_agg(causation_id, ' ' ORDER BY key, version) FROM quadrille.events"),
            sql("SELECT string_agg(id::text, ' ' ORDER BY key, version) FROM quadrille.events", "desk"));
  EXPECT_EQ(distinct_calls(), 8U);
  EXPECT_EQ(on_nats({"status", "--format=table"}).output.find("more instances"), std::string::npos);
}

TEST_F(Scaling, InstanceServesAndCallsThroughoutTheChange) {
  start();
  order(1, "Charge:call Charge:wait");  // outlasts stop-timeout
  ASSERT_TRUE(called(1));
  std::jthread client([&](const std::stop_token& stopping) {
    for (int ticket = 0; !stopping.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(50)))
      ASSERT_EQ(post("Open", std::to_string(++ticket)).status, 201);
  });
  const auto answer = deploy("16", "1");
  ASSERT_EQ(answer.exit_code, 0) << answer.output;
  EXPECT_TRUE(metric("lanes_held") == 16 || answer.output.find("no instance reads") != std::string::npos);
  order(20);
  ASSERT_TRUE(charged(20));
  release();
  EXPECT_TRUE(charged(21));
  EXPECT_EQ(calls().size(), 1U);
}

TEST_F(Scaling, InstanceFollowsTheChangeDuringItsStopDelay) {
  start({{"QUADRILLE_STOP_DELAY", "10m"}});
  system_->process("till").signal(SIGTERM);
  EXPECT_EQ(deploy("16", "1").exit_code, 0);
  order(20);
  EXPECT_TRUE(charged(20));
  system_->process("till").kill();
}

TEST_F(Scaling, DivisionKeepsTheBacklogOfAStoppedParticipant) {
  start();
  warm_up();
  system_->process("till").stop();
  order(40);
  ASSERT_TRUE(eventually([&] { return count("outbox", "desk") == 0; }));
  ASSERT_EQ(deploy("16", "1").exit_code, 0);
  system_->start("till");
  EXPECT_TRUE(charged(60));
}

TEST_F(Scaling, ParticipantWithSixteenConsumersKeepsThemBesideOnesWithOne) {
  prepare();
  system_->start("desk");
  system_->await_ready("desk");
  const auto answer = on_nats({"deploy", "tests/system/engine/tickets"});
  ASSERT_NE(answer.output.find("partitions=1 "), std::string::npos) << answer.output;
  order(40);
  system_->start("till");
  EXPECT_TRUE(charged(40));
  EXPECT_TRUE(eventually([&] { return metric("lanes_held") == 16; }));
}

TEST_F(Scaling, DeploymentThatLosesItsStreamKeepsSixteenPartitions) {
  partitions_ = 16;
  start();
  ASSERT_TRUE(eventually([&] { return count("checkpoints", "desk") > 0; }));
  system_->stop_services();
  const jetstream::ServerApi api({.url = system_->nats_url(""), .client_name = "tester"});
  ASSERT_NE(api.answer({"$JS.API.STREAM.DELETE.EVT", {}, ""}).find("success"), std::string::npos);
  system_->start("desk");
  system_->await_ready("desk");
  EXPECT_EQ(api.answer({"$JS.API.STREAM.INFO.EVT", {}, ""}).find("partitions="), std::string::npos);
}

TEST_F(Scaling, FirstDeploymentSetsTheLayoutAndItCannotShrink) {
  prepare();
  const auto answer = deploy("256", "4");
  ASSERT_EQ(answer.exit_code, 0) << answer.output;
  system_->start_all();
  system_->await_all_ready();
  order(50);
  ASSERT_TRUE(charged(50));
  const auto id = sql("SELECT id FROM quadrille.events WHERE key = '1 plain'", "desk");
  ASSERT_GE(lane_of("1 plain", 256), lane_count);
  EXPECT_TRUE(eventually([&] {
    return on_nats({"where", id}).output.find(consumer_name("till", "desk", lane_of("1 plain", 256))) !=
           std::string::npos;
  }));
  EXPECT_NE(deploy("16", "4").output.find("can only be raised"), std::string::npos);
  EXPECT_EQ(deploy("256", "4").exit_code, 0);
}

TEST_F(Scaling, InterruptedChangeIsCompletedByRepeatingIt) {
  start();
  order(20);
  const auto output = folder_.path() / "deploy.log";
  embedded::ChildProcess first(
      {.arguments = {binaries() / "quadrille", "deploy", root() / "tests/system/engine/tickets", "--partitions=64",
                     "--streams=2", "--nats-url", system_->nats_url("")},
       .output = output});
  ASSERT_TRUE(eventually([&] { return content(output).find("changing to") != std::string::npos; })) << content(output);
  first.kill();
  const auto again = deploy("64", "2");
  ASSERT_EQ(again.exit_code, 0) << again.output;
  EXPECT_TRUE(eventually([&] { return metric("lanes_held") == 64; }));
  EXPECT_TRUE(charged(20));
}

TEST_F(Scaling, ChangeIsRefusedWhileAConsumerIsMissing) {
  prepare({});
  ASSERT_EQ(deploy("16", "1").exit_code, 0);
  const jetstream::ServerApi api({.url = system_->nats_url(""), .client_name = "tester"});
  ASSERT_NE(api.answer({"$JS.API.CONSUMER.DELETE.EVT.till-desk-1", {}, ""}).find("success"), std::string::npos);
  EXPECT_NE(deploy("32", "2").output.find("consumer till-desk-1 is missing"), std::string::npos);
  ASSERT_EQ(on_nats({"deploy", "tests/system/engine/tickets"}).exit_code, 0);
  EXPECT_EQ(deploy("32", "2").exit_code, 0);
}

TEST_F(Scaling, ChangeIsRefusedWhileAConsumerStaysBehind) {
  start();
  system_->process("till").stop();
  order(1);
  const auto published = [&] { return count("outbox", "desk") == 0; };
  ASSERT_TRUE(eventually(published));
  EXPECT_NE(deploy("32", "2").output.find("does not catch up"), std::string::npos);
  order(1);
  system_->start("till");
  EXPECT_TRUE(charged(2));
}

}  // namespace
}  // namespace quadrille
