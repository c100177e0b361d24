#include "adapters/jetstream/jetstream_fixture.hpp"
#include "jetstream/stream_admin.hpp"
#include "jetstream/stream_follower.hpp"

#include <nlohmann/json.hpp>

#include <atomic>

namespace quadrille {
namespace {

/// The domain "cluster" presents a real stream as replicated. A lagging replica has only the messages of partition 1.
class LaggingReplica : public JetStream {
 protected:
  using Json = nlohmann::json;

  LaggingReplica() {
    broker_->ensure({});
    serve("STREAM.INFO.EVT", [this](const std::string& request) {
      auto info = Json::parse(ask("STREAM.INFO.EVT", request));
      info["config"]["num_replicas"] = 3;
      info["cluster"]["leader"] = has_leader_ ? "n1" : "";
      return info.dump();
    });
    serve("CONSUMER.CREATE.EVT", [this](const std::string& text) {
      auto request = Json::parse(text);
      if (lagging_consumers_-- > 0) request["config"]["filter_subject"] = "evt.1.>";
      return ask("CONSUMER.CREATE.EVT", request.dump());
    });
    serve("STREAM.MSG.GET.EVT", [this](const std::string& request) { return ask("STREAM.MSG.GET.EVT", request); });
    serve("DIRECT.GET.EVT", [](const std::string&) { return "not found"; });
  }
  void store(const std::string& partitions) {
    for (const char partition : partitions)
      ASSERT_EQ(publish(*broker_, {partition}, std::string("evt.") + partition + ".a.a.E"), Published::stored);
  }
  std::string read(const std::string& filter = "evt.>") const {
    std::string all;
    jetstream::read_stream(settings_, "EVT", filter, [&](const Delivery& one) { all += one.message.payload; });
    return all;
  }

  const embedded::NatsServer server_{{.folder = folder_.path()}};
  jetstream::JetStreamSettings settings_{.url = server_.url(), .client_name = "reader", .domain = "cluster"};
  std::atomic<int> lagging_consumers_ = 1;
  std::atomic<bool> has_leader_ = true;

 private:
  std::string ask(const std::string& subject, const std::string& request) {
    return broker_->ask("$JS.API." + subject, request, 1, answer_limit()).at(0);
  }
  void serve(const std::string& subject, Answerer answer) {
    servings_.push_back(broker_->serve("$JS.cluster.API." + subject, "", std::move(answer)));
  }

  const std::unique_ptr<Broker> broker_ = connect(server_.url());
  std::vector<std::unique_ptr<Serving>> servings_;
};

TEST_F(LaggingReplica, ReadContinuesOnAnotherReplica) {
  store("1122");
  EXPECT_EQ(read(), "1122");
  EXPECT_EQ(read("evt.1.>"), "11");
}

TEST_F(LaggingReplica, ReadFailsIfNoReplicaDeliversTheEnd) {
  store("1122");
  lagging_consumers_ = 1'000;
  settings_.connect_timeout = std::chrono::seconds(1);
  EXPECT_THROW(read(), Error);
}

TEST_F(LaggingReplica, ReadFailsOnAGapOrWithoutALeader) {
  store("121");
  EXPECT_THROW(read(), Error);
  EXPECT_EQ(read(), "121");
  store("2121");
  jetstream::StreamFollower follower(settings_, "EVT", "evt.>");
  const auto read_range = [&](std::uint64_t first, std::uint64_t last) {
    std::string all;
    follower.receive_all({.first = first, .last = last}, [&](std::span<const Delivery> batch) {
      for (const auto& one : batch) all += one.message.payload;
    });
    return all;
  };
  EXPECT_EQ(read_range(1, 7), "1212121");
  EXPECT_EQ(read_range(3, 5), "121");
  lagging_consumers_ = 1;
  EXPECT_THROW(read_range(3, 5), Error) << "the messages outside the range do not make up for one within it";
  has_leader_ = false;
  EXPECT_THROW(read(), Error);
}

TEST_F(LaggingReplica, LeaderSuppliesSingleMessages) {
  store("12");
  const auto from_leader = jetstream::StreamAdmin(settings_).messages("EVT", 1, 3);
  settings_.domain.clear();
  const auto direct = jetstream::StreamAdmin(settings_).messages("EVT", 2, 2).at(0);
  ASSERT_EQ(from_leader.size(), 2U);
  EXPECT_EQ(from_leader[1].message.subject, direct.message.subject);
  EXPECT_EQ(from_leader[1].message.headers.at("Nats-Msg-Id"), direct.message.headers.at("Nats-Msg-Id"));
  EXPECT_EQ(from_leader[1].published_at, direct.published_at);
}

}  // namespace
}  // namespace quadrille
