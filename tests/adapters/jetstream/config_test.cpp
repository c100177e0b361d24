// The configurations that a server is sent, and how its own are judged.
#include "jetstream/config.hpp"

#include "jetstream/consumer_begin.hpp"
#include "jetstream/limits.hpp"
#include "jetstream/mismatch.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

namespace quadrille::jetstream {
namespace {

using nlohmann::json;

std::string problem_of(const std::optional<Mismatch>& mismatch) { return mismatch ? mismatch->problem : "none"; }

TEST(NatsConfig, EventStreamCopiesFromTheStreamsOfThePartitions) {
  const Topology topology{
      .max_age = std::chrono::seconds(7), .replicas = 3, .layout = {.partitions = 16, .streams = 8}};
  auto common =
      R"({"retention": "limits", "storage": "file", "num_replicas": 3, "discard": "new", "max_age": 7000000000,
                    "duplicate_window": 600000000000, "allow_direct": true, "deny_delete": true})"_json;
  auto all = common;
  all.update({{"name", "EVT"}, {"description", "partitions=16 streams=8"}});
  for (int i = 0; i < 8; ++i) all["sources"].push_back({{"name", "EVT_" + std::to_string(i)}});
  EXPECT_EQ(stream_config(topology), all);
  common.update(R"({"name": "EVT_7", "subjects": ["evt.7.>", "evt.15.>"]})"_json);
  EXPECT_EQ(shard_config(topology, 7), common);
  common.update(
      R"({"name": "KV_quadrille_contracts", "subjects": ["$KV.quadrille_contracts.>"], "max_msgs_per_subject": 1,
                    "max_age": 3600000000000, "duplicate_window": 120000000000, "allow_rollup_hdrs": false})"_json);
  EXPECT_EQ(bucket_config(topology), common);
}

TEST(NatsConfig, DividedConsumerContinuesWhereTheWholeOneStands) {
  auto info = R"({"name": "a-b-0", "created": "T", "config": {"name": "a-b-0", "durable_name": "a-b-0", "metadata": {},
                  "deliver_policy": "all", "filter_subject": "evt.*.b.>", "max_ack_pending": 4096}})"_json;
  auto expected = R"({"durable_name": "a-b-12", "deliver_policy": "all", "filter_subject": "evt.12.b.>",
                      "max_ack_pending": 256, "description": "first began at T"})"_json;
  EXPECT_EQ(divided_config(info, 12), expected);
  info["config"].update({{"deliver_policy", "new"}, {"max_ack_pending", 100}});
  expected.update({{"deliver_policy", "by_start_time"}, {"opt_start_time", "T"}, {"max_ack_pending", 100}});
  EXPECT_EQ(divided_config(info, 12), expected);
  info["config"].update({{"deliver_policy", "by_start_time"}, {"opt_start_time", "U"}});
  info["ack_floor"]["stream_seq"] = 1;
  expected.merge_patch(R"({"deliver_policy": "by_start_sequence", "opt_start_seq": 2, "opt_start_time": null,
                           "description": "first began at U"})"_json);
  EXPECT_EQ(divided_config(info, 12), expected);
  EXPECT_EQ(where_it_began({{"config", expected}}), "U");
  expected.erase("description");
  EXPECT_EQ(where_it_began({{"config", expected}}), "message 2");
}

TEST(NatsConfig, StartsAreOrderedAsNumbersAndThenAsTimes) {
  const std::vector<std::string> starts{"message 9", "message 10", "1970-01-01T00:00:01Z", "1970-01-01T00:00:01.5Z"};
  for (std::size_t i = 0; i < starts.size(); ++i)
    for (std::size_t k = 0; k < starts.size(); ++k) EXPECT_EQ(begins_earlier(starts[i], starts[k]), i < k) << i << k;
  const Delivery ninth{.sequence = 9, .published_at = TimePoint(std::chrono::seconds(1))};
  for (std::size_t i = 0; i < starts.size(); ++i) {
    EXPECT_EQ(precedes(ninth, starts[i]), i % 2 == 1) << i;
    EXPECT_EQ(is_of_a_lost_stream(starts[i], 8), i == 1) << i;
  }
}

TEST(NatsConfig, MismatchesNameEachFieldThatMatters) {
  const std::string differs = " does not match the contract and the settings: ";
  const ConsumerSpec consumer{.name = "a-b-0", .filter = "evt.0.b.>"};
  for (const auto& [change, problem] : std::vector<std::pair<const char*, std::string>>{
           {R"({"max_ack_pending": 1, "deliver_policy": "by_start_time"})", ""},
           {R"({"max_ack_pending": 4096, "filter_subject": "evt.*.b.>"})", ""},
           {R"({"max_ack_pending": 257})", "max_ack_pending: wanted 256, found 257"},
           {R"({"max_ack_pending": 0})", "max_ack_pending: wanted 256, found 0"},
           {R"({"ack_wait": 5, "max_deliver": null})",
            "ack_wait: wanted 30000000000, found 5; max_deliver: wanted -1, found null"},
           {R"({"deliver_policy": "all"})",
            R"(deliver_policy: wanted "new", found "all" (start_from in the contract))"}}) {
    auto found = consumer_config(consumer);
    found.merge_patch(json::parse(change));
    EXPECT_EQ(problem_of(consumer_mismatch("S", consumer, found)),
              problem.empty() ? "none" : "consumer a-b-0 of stream S" + differs + problem);
  }
  const auto wanted = R"({"name": "S", "description": "", "zero": 0, "off": false, "max_age": 1,
                          "duplicate_window": 600000000})"_json;
  for (const int window : {100'000'000, 101'000'000, 101'000'001, 600'000'000, 600'000'001})
    EXPECT_EQ(problem_of(stream_mismatch(
                  wanted, {{"name", "S"}, {"description", " proposed x"}, {"duplicate_window", window}})),
              window > 100'000'000 && window <= 600'000'000
                  ? "none"
                  : "stream S" + differs + "duplicate_window: wanted 600000000, found " + std::to_string(window));
}

TEST(NatsConfig, IsFittedToTheLimitsThatTheServerNames) {
  constexpr std::int64_t mib = 1 << 20;
  const auto refusal = [](int code, const char* text) {
    return json{{"error", {{"err_code", code}, {"description", text}}}};
  };
  // The sizes in MiB that are tried for a stream, on a server that has `room`.
  const auto sizes = [&](const char* name, int replicas, const json& account, std::int64_t room = INT64_MAX) {
    std::vector<std::int64_t> tried;
    const auto call = [&](const std::string& subject, const json& body) {
      if (subject == "INFO") return account;
      if (!body.contains("max_bytes")) return refusal(10113, "");
      tried.push_back(body["max_bytes"].get<std::int64_t>() / mib);
      return tried.back() > room ? refusal(10047, "insufficient storage") : json::object();
    };
    const auto reply = call_within_limits(call, "STREAM.CREATE.x", {{"name", name}, {"num_replicas", replicas}}, 4);
    EXPECT_EQ(reply.contains("error"), room == 0);
    return tried;
  };
  using ::testing::ElementsAre;
  const json account{{"limits", {{"max_storage", 1000 * mib}}},
                     {"tiers", {{"R3", {{"limits", {{"max_storage", 600 * mib}}}}}}}};
  EXPECT_THAT(sizes("EVT", 1, account), ElementsAre(400));
  EXPECT_THAT(sizes("EVT", 3, account), ElementsAre(80));
  EXPECT_THAT(sizes("EVT_1", 1, account, 30), ElementsAre(100, 50, 25));
  EXPECT_THAT(sizes("KV_x", 1, account), ElementsAre(50));
  EXPECT_THAT(sizes("EVT", 3, {{"limits", {{"max_storage", -1}}}}), ElementsAre(10'240));
  EXPECT_THAT(sizes("KV_x", 1, json::object()), ElementsAre(64));
  EXPECT_THAT(sizes("EVT", 1, {{"limits", {{"storage_max_stream_bytes", 4 * mib}}}}, 0), ElementsAre(4, 2, 1));

  const auto body = R"({"duplicate_window": 9, "max_bytes": 9000000, "config": {"max_ack_pending": 256}})"_json;
  for (const auto& [reply, change] : std::vector<std::pair<json, const char*>>{
           {refusal(10121, "consumer max ack pending exceeds system limit of 50"),
            R"({"config": {"max_ack_pending": 50}})"},
           {refusal(10052, "duplicates window can not be larger then server limit of 1m"),
            R"({"duplicate_window": null})"},
           {refusal(10052, "duplicates window can not be larger then max age"), "{}"},
           {refusal(10047, "insufficient storage"), "{}"},
           {refusal(10113, ""), "{}"}}) {
    json last;
    const ApiCall call = [&last, &answer = reply](const std::string&, const json& sent) {
      last = sent;
      return answer;
    };
    EXPECT_EQ(call_within_limits(call, "STREAM.UPDATE.x", body), reply);
    auto expected = body;
    expected.merge_patch(json::parse(change));
    EXPECT_EQ(last, expected);
  }
  for (const int code : {10002, 10023, 10047}) EXPECT_THAT(limit_advice(code), ::testing::HasSubstr("raise max_file"));
  EXPECT_EQ(limit_advice(10058), "");
}

}  // namespace
}  // namespace quadrille::jetstream
