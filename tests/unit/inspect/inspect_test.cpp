// Facts of servers, written by hand: one difference each.
#include "jetstream/config.hpp"
#include "operations/inspect/inspect.hpp"

#include "checker/load.hpp"
#include "checker/report.hpp"
#include "contract/topology.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace quadrille::inspect {
namespace {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Broker : public ::testing::Test {
 protected:
  Broker()
      : contracts_({root() / "tests/contracts/shop"}, {}),
        graph_(contracts_.reading().model),
        sagas_(checker::sagas(graph_)) {
    stream_ = jetstream::stream_config({});
    for (const auto& participant : contracts_.reading().model.participants)
      for (const auto& consumer : contract::topology_of(participant).consumers)
        consumers_[consumer.name] = jetstream::consumer_config(consumer);
  }
  std::vector<std::string> codes() const {
    BrokerFacts facts;
    facts.registered = {"loyalty", "order"};
    if (!stream_.is_null()) facts.streams["EVT"] = stream_.dump();
    for (const auto& [name, config] : more_streams_) facts.streams[name] = config.dump();
    for (const auto& [name, config] : consumers_) facts.consumers["EVT"][name] = config.dump();
    std::vector<std::string> all;
    for (const auto& finding : judge_broker(facts, graph_, sagas_)) all.push_back(finding.code);
    return all;
  }

  checker::Contracts contracts_;
  checker::Graph graph_;
  std::vector<checker::SagaView> sagas_;
  json stream_;
  std::map<std::string, json> more_streams_;
  std::map<std::string, json> consumers_;
};

TEST_F(Broker, ThatIsAsTheContractsWantItHasNoFinding) { EXPECT_THAT(codes(), IsEmpty()); }

TEST_F(Broker, WithoutTheStreamIsToldOnce) {
  stream_ = nullptr;
  EXPECT_THAT(codes(), ElementsAre("QDR193"));
}

TEST_F(Broker, WithAWorkQueueThrowsHistoryAway) {
  stream_["retention"] = "workqueue";
  EXPECT_THAT(codes(), ElementsAre("QDR193"));
}

TEST_F(Broker, NeedsItsDuplicateWindowButNoLongAge) {
  stream_["duplicate_window"] = 1'000'000'000;
  EXPECT_THAT(codes(), ElementsAre("QDR190"));
  stream_["duplicate_window"] = 600'000'000'000;
  stream_["max_age"] = 3'600'000'000'000;
  EXPECT_THAT(codes(), ElementsAre()) << "its participants ask for expired events again";
}

TEST_F(Broker, WithASecondStreamKeepsEventsTwice) {
  more_streams_["COPY"] = {{"name", "COPY"}, {"subjects", {"evt.*.shipping.>"}}};
  EXPECT_THAT(codes(), ElementsAre("QDR106"));
}

TEST_F(Broker, WhoseConsumerIsGoneOrOtherwiseIsNotHeard) {
  auto& consumer = consumers_.begin()->second;
  consumer["max_deliver"] = 5;
  EXPECT_THAT(codes(), ElementsAre("QDR192"));
  consumer["max_deliver"] = -1;
  consumer["filter_subject"] = "evt.>";
  EXPECT_THAT(codes(), ElementsAre("QDR193"));
  consumers_.erase(consumers_.begin());
  EXPECT_THAT(codes(), ElementsAre("QDR193"));
}

TEST_F(Broker, WithAChangedStartIsRefusedAsByDeploy) {
  auto& policy = consumers_.begin()->second["deliver_policy"];
  policy = policy == "new" ? "all" : "new";
  EXPECT_THAT(codes(), ElementsAre("QDR193"));
}

TEST_F(Broker, WithOtherStreamSettingsIsRefusedAsByDeploy) {
  const json changes{{"storage", "memory"}, {"num_replicas", 3}, {"description", "partitions=16 streams=1 changing"}};
  for (const auto& [field, value] : changes.items()) {
    stream_[field] = value;
    EXPECT_THAT(codes(), ElementsAre("QDR193")) << field;
    stream_ = jetstream::stream_config({});
  }
  more_streams_["KV_quadrille_contracts"] = jetstream::bucket_config({.replicas = 3});
  EXPECT_THAT(codes(), ElementsAre("QDR193"));
}

TEST_F(Broker, WithAConsumerOfNobodyIsToldSo) {
  consumers_["legacy"] = {{"durable_name", "legacy"}};
  EXPECT_THAT(codes(), ElementsAre("QDR194"));
}

TEST_F(Broker, AcceptsTheConsumersOfARegisteredParticipantOutsideTheContracts) {
  consumers_["loyalty-order-0"] = {{"durable_name", "loyalty-order-0"}};
  EXPECT_THAT(codes(), IsEmpty());
  consumers_["order-loyalty-0"] = {{"durable_name", "order-loyalty-0"}};
  EXPECT_THAT(codes(), ElementsAre("QDR194"));
}

std::vector<std::string> about(const postgres::ServerFacts& facts) {
  std::vector<std::string> all;
  for (const auto& finding : judge_database(facts)) all.push_back(finding.about.front());
  return all;
}

postgres::ServerFacts good() {
  return {
      {{"fsync", "on"}, {"synchronous_commit", "on"}, {"full_page_writes", "on"}}, false, false, "framework/0001.sql"};
}

TEST(Database, ThatKeepsWhatItCommitsHasNoFinding) { EXPECT_THAT(about(good()), IsEmpty()); }

TEST(Database, ThatMayLoseCommitsIsTold) {
  for (const auto* setting : {"fsync", "synchronous_commit", "full_page_writes"}) {
    auto facts = good();
    facts.settings[setting] = "off";
    EXPECT_THAT(about(facts), ElementsAre(setting));
  }
}

TEST(Database, WhoseSlotsMayFillTheDiskIsTold) {
  auto facts = good();
  facts.settings["max_slot_wal_keep_size"] = "-1";
  EXPECT_THAT(about(facts), IsEmpty());
  facts.settings["wal_level"] = "logical";
  EXPECT_THAT(about(facts), ElementsAre("max_slot_wal_keep_size"));
}

TEST(Database, WithoutSchemaOrWithTooManyRightsIsTold) {
  auto facts = good();
  facts.schema.clear();
  EXPECT_THAT(about(facts), ElementsAre("schema"));
  facts = good();
  facts.may_change_events = true;
  EXPECT_THAT(about(facts), ElementsAre("role"));
}

}  // namespace
}  // namespace quadrille::inspect
