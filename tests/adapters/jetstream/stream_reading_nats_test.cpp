// How tools read streams without a durable consumer.
#include "adapters/jetstream/stream_bench.hpp"
#include "core/envelope.hpp"
#include "jetstream/merged_reader.hpp"
#include "jetstream/stream_follower.hpp"
#include "support/happened.hpp"
#include "support/raw_client.hpp"

#include <list>

namespace quadrille::jetstream {
namespace {

class StreamReading : public StreamBench {
 protected:
  /// The payloads up to a full stop. Each time it has caught up, one of `later` is published to the last stream.
  std::string merged(const MergedRange& range, std::string later = "") {
    std::string all;
    const auto take = [&](const std::string& stream, const Delivery& delivery) {
      EXPECT_THAT(delivery.message.subject, ::testing::StartsWith(stream == "MIRROR" ? "A" : stream));
      times_.emplace(delivery.message.payload, delivery.published_at);
      all += delivery.message.payload;
      return !all.ends_with('.');
    };
    read_merged(settings_, range, take, [&] {
      store(range.streams.back() + ".x", later.substr(0, 1));
      later.erase(0, 1);
    });
    return all;
  }

  std::map<std::string, TimePoint> times_;
};

TEST_F(StreamReading, MergesStreamsByTimeWithinARange) {
  for (const auto* name : {"A", "B", "EMPTY"}) create(name);
  for (const char payload : std::string("aAbcBCdeD")) store(payload >= 'a' ? "A.x" : "B.x", {payload});
  api("STREAM.MSG.DELETE.A", {{"seq", 3}});
  const std::vector<std::string> all{"EMPTY", "B", "A"};
  ASSERT_EQ(merged({all}), "aAbBCdeD");
  EXPECT_EQ(merged({all, 3}), "CdeD");
  EXPECT_EQ(merged({all, UINT64_MAX}), "");
  EXPECT_EQ(merged({.streams = all, .from = times_["B"]}), "BCdeD");
  EXPECT_EQ(merged({.streams = all, .to = times_["d"]}), "aAbBC");
  EXPECT_EQ(merged({.streams = all, .from = times_["b"], .to = times_["e"]}), "bBCd");

  const std::string many(60, 'm');  // enough for a consumer
  store("A.x", many + "yz");
  api("STREAM.MSG.DELETE.A", {{"seq", 20}});
  EXPECT_EQ(merged({all}), "aAbBCdeD" + many.substr(1) + "yz");
  EXPECT_EQ(merged({.streams = {"A"}, .to = times_["z"]}), "abde" + many.substr(1) + "y");
  EXPECT_TRUE(eventually([&] { return api("STREAM.INFO.A")["state"]["consumer_count"] == 0; }));
}

TEST_F(StreamReading, FollowsEachKindOfStreamAndRemovesNothing) {
  std::string warned;
  settings_.warn = [&](const std::string& text) { warned += text; };
  create("A");
  create("QUEUE", {{"retention", "workqueue"}});
  create("INTEREST", {{"retention", "interest"}});
  for (const auto* subject : {"A.x", "QUEUE.x", "INTEREST.x"}) store(subject, "ab");
  api("STREAM.MSG.DELETE.A", {{"seq", 1}});
  EXPECT_EQ(merged({.streams = {"A"}, .follow = true}, "cc."), "bcc.");
  EXPECT_EQ(merged({.streams = {"A"}, .first_sequence = UINT64_MAX, .follow = true}, "d."), "d.");
  EXPECT_EQ(merged({.streams = {"QUEUE"}, .follow = true}, "cca."), "abcca.");
  EXPECT_EQ(api("STREAM.INFO.QUEUE")["state"]["messages"], 6);
  EXPECT_EQ(merged({.streams = {"INTEREST"}, .follow = true}, "cc."), "cc.") << "the server keeps none of them";
  EXPECT_EQ(warned, "");
  create("LOST", {{"retention", "workqueue"}});
  const auto lose = [&] { EXPECT_EQ(broker_->ask("$JS.API.STREAM.DELETE.LOST", "", 1, answer_limit()).size(), 1U); };
  EXPECT_THAT(FAILURE_IN(read_merged(settings_, {.streams = {"LOST"}, .follow = true}, {}, lose)),
              ::testing::StartsWith("stop configuration: stream LOST: stream not found"));
  create("MIRROR", {{"subjects", nullptr}, {"mirror", {{"name", "A"}}}, {"max_consumers", 9}});
  EXPECT_EQ(merged({.streams = {"MIRROR"}, .follow = true}), "bcc.");
  EXPECT_EQ(warned, "stream MIRROR is polled without a consumer; messages that are removed at once are missed");
  create("ROOMY", {{"max_consumers", 10}});
  EXPECT_TRUE(StreamFollower(settings_, "ROOMY", "")
                  .look()
                  .value_or(StreamFollower::State{.tolerates_readers = false})
                  .tolerates_readers);
}

TEST_F(StreamReading, ExplainsAMissingStream) {
  using ::testing::StartsWith;
  const auto failure = [&](const char* name) { return FAILURE_IN(StreamFollower(settings_, name, "").look()); };
  const auto* registry = "KV_quadrille_contracts";
  EXPECT_EQ(failure("X"), "stop configuration: stream X: stream not found; check its name and the NATS account");
  EXPECT_EQ(FAILURE_IN(StreamFollower(settings_, "X", "").fetch(1)), failure("X"));
  EXPECT_EQ(FAILURE_IN(StreamFollower(settings_, "X", "").start_at(1)), "retry technical: stream X: stream not found");
  for (const auto* name : {"EVT", registry})
    EXPECT_EQ(failure(name), std::string("stop configuration: ") + no_system_text);
  create("EVT");
  EXPECT_THAT(failure(registry), StartsWith("stop configuration: no Quadrille contracts are registered"));
  api("STREAM.DELETE.EVT");
  create(registry);
  EXPECT_THAT(failure("EVT"), ::testing::EndsWith("it holds Quadrille's events, and `quadrille recover` restores it"));
  settings_.domain = "nowhere";
  EXPECT_THAT(FAILURE_IN(merged({{"X"}})), StartsWith("retry technical: stream X: no response;"));
  EXPECT_EQ(FAILURE_IN(read_stream(settings_, "X", ">", {})), "retry technical: stream X: the server does not respond");
  EXPECT_THAT(FAILURE_IN(StreamFollower(settings_, "X", "").receive_all({}, {})),
              StartsWith("retry technical: stream X: the server does not respond; check"));
  EXPECT_EQ(FAILURE_IN(StreamFollower(settings_, "X", "").fetch(1)),
            "retry technical: no responders on $JS.nowhere.API.STREAM.MSG.GET.X; check --nats-domain and the leaf node "
            "connection");
}

TEST_F(StreamReading, ReadsEventsCountsOtherMessagesAndResumesOnlyAfterTheSameOne) {
  broker_->ensure({});
  for (const std::uint64_t version : {1U, 2U, 3U}) {
    ASSERT_EQ(broker_->publish(std::vector{to_message(support::happened("a", version))}).at(0), Published::stored);
    store(version == 3 ? "evt.2.other" : "evt.1.junk", std::to_string(version));
  }
  StreamFollower follower(settings_, "EVT", "evt.1.>");
  EXPECT_EQ(follower.count_matching(), 5U);
  EXPECT_FALSE(follower.fetch(6));
  const auto fourth = follower.fetch(4).value_or(Delivery{});
  EXPECT_EQ(std::tie(fourth.sequence, fourth.message.subject, fourth.message.payload),
            std::tuple(4U, "evt.1.junk", "2"));
  std::map<std::uint64_t, std::uint64_t> versions;
  const auto take = [&](std::uint64_t sequence, const Event& event) {
    versions[sequence] = event.version;
    EXPECT_EQ(event.published_at, follower.fetch(sequence).value_or(Delivery{}).published_at);
  };
  follower.read_all({.first = 7}, take);
  follower.read_all({.first = 2, .last = 4}, take);
  EXPECT_EQ(versions, (decltype(versions){{3, 2}}));
  EXPECT_EQ(follower.left_out(), 2U);
  EXPECT_THAT(follower.first_left_out(), ::testing::StartsWith("message 2: "));
  EXPECT_FALSE(follower.drained());

  follower.resume_after(4, fourth.published_at + std::chrono::microseconds(1));
  EXPECT_TRUE(follower.receive(1, answer_limit()).empty());
  EXPECT_TRUE(follower.diverged());
  for (const auto time : {fourth.published_at, TimePoint{}}) {
    follower.resume_after(4, time);
    EXPECT_EQ(follower.read(1, answer_limit(), take), 5U);
    EXPECT_TRUE(follower.drained());
  }

  follower.resume_after(5, TimePoint{});
  EXPECT_FALSE(follower.drained());
  EXPECT_TRUE(
      eventually([&] { return follower.receive(1, std::chrono::milliseconds(1)).empty() && follower.drained(); }));

  support::RawClient foreign(server_.port());
  foreign.say("CONNECT {\"headers\": true}\r\nHPUB evt.1.x 22 23\r\nNATS/1.0\r\na:\r\nb: 2\r\n\r\nx\r\n");
  EXPECT_THAT(follower.receive_exact(answer_limit()).value_or(Delivery{}).message.headers,
              ::testing::ElementsAre(::testing::Pair("b", "2")));
}

TEST_F(StreamReading, ContinuesAfterARestartUnlessTheStreamWasReplaced) {
  const std::map<std::string, std::string> replaced{{"SHORTER", "x"}, {"LONGER", "wxyz"}, {"PURGED", "wxyz"}};
  std::list<StreamFollower> followers;
  for (const std::string name : {"KEPT", "SHORTER", "LONGER", "PURGED"}) {
    create(name);
    store(name + ".x", "ab");
    followers.emplace_back(settings_, name, "").start_at(0);
    EXPECT_EQ(next(followers.back(), 2), "ab");
  }
  for (const auto& [name, payloads] : replaced) {
    api("STREAM.DELETE." + name);
    create(name);
    store(name + ".x", payloads);
  }
  api("STREAM.PURGE.PURGED", {{"seq", 3}});
  store("KEPT.x", "cd");
  server_.stop();
  server_.start();
  EXPECT_EQ(next(followers.front(), 2), "cd");
  followers.pop_front();
  for (auto& follower : followers)
    EXPECT_TRUE(eventually([&] {
      EXPECT_TRUE(follower.receive(1, std::chrono::milliseconds(20)).empty());
      return follower.diverged();
    }));
}

}  // namespace
}  // namespace quadrille::jetstream
