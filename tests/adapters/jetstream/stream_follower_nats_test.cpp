#include "adapters/jetstream/jetstream_fixture.hpp"
#include "jetstream/server_api.hpp"
#include "jetstream/stream_follower.hpp"
#include "support/tcp_link.hpp"

#include <nlohmann/json.hpp>

#include <random>
#include <thread>
#include <vector>

namespace quadrille {
namespace {

class FollowedStream : public JetStream {
 protected:
  FollowedStream() {
    broker_->ensure({});
    link_.lead_to(server_.port());
  }

  [[nodiscard]] static jetstream::JetStreamSettings settings_for(int port) {
    return {.url = "nats://127.0.0.1:" + std::to_string(port),
            .client_name = "tester",
            .connect_timeout = answer_limit(),
            .warn = [](const auto&) {}};
  }

  /// Subscribes through the link.
  jetstream::StreamFollower& follow() {
    follower_ = std::make_unique<jetstream::StreamFollower>(settings_for(link_.port()), "EVT", "evt.>");
    follower_->start_at(1);
    return *follower_;
  }

  void append(std::size_t count, std::size_t bytes = 1) {
    for (; count > 0; --count, ++stored_) ASSERT_EQ(publish(*broker_, std::string(bytes, 'x')), Published::stored);
  }

  /// Each call of receive() has to bring the next messages, as the tools expect.
  void expect_the_rest() {
    while (read_ < stored_) {
      const auto batch = follower_->receive(500, 3 * answer_limit());
      ASSERT_FALSE(batch.empty()) << "nothing after message " << read_;
      for (const auto& delivery : batch) ASSERT_EQ(delivery.sequence, ++read_);
    }
    EXPECT_TRUE(follower_->drained());
  }

  /// The link drops the next message, and the connection stays.
  void lose_one_message() {
    constexpr std::size_t bytes = 8'000;
    link_.set(support::TcpLink::State::losing);
    // A dropped heartbeat shows that the link has changed its state.
    ASSERT_TRUE(embedded::await([&] { return link_.bytes_lost() > 0; }, answer_limit()));
    append(1, bytes);
    ASSERT_TRUE(embedded::await([&] { return link_.bytes_lost() >= bytes; }, answer_limit()));
    link_.set(support::TcpLink::State::open);
  }

  [[nodiscard]] nlohmann::json ask(const std::string& call, const std::string& body = "") const {
    const jetstream::ServerApi api(settings_for(server_.port()));
    return nlohmann::json::parse(api.answer({"$JS.API." + call, {}, body}));
  }
  [[nodiscard]] nlohmann::json consumer() const { return ask("CONSUMER.LIST.EVT").at("consumers").at(0); }

  embedded::NatsServer server_{{.folder = folder_.path()}};
  std::unique_ptr<Broker> broker_ = connect(server_.url());
  support::TcpLink link_;
  std::unique_ptr<jetstream::StreamFollower> follower_;
  std::uint64_t stored_ = 0;
  std::uint64_t read_ = 0;
};

TEST_F(FollowedStream, StaysOnTheServerWhileItsReaderIsBusy) {
  append(100, 1'000'000);
  auto& follower = follow();
  read_ = follower.receive(1, answer_limit()).size();
  std::this_thread::sleep_for(std::chrono::seconds(3));  // heartbeats ask for more meanwhile
  EXPECT_LT(consumer().at("delivered").at("stream_seq"), 40);
  expect_the_rest();
}

TEST_F(FollowedStream, HasNoGapWhereAMessageWasLost) {
  follow();
  append(2);
  expect_the_rest();
  lose_one_message();
  append(2);
  expect_the_rest();
}

TEST_F(FollowedStream, DeliversALastMessageThatWasLost) {
  follow();
  lose_one_message();
  expect_the_rest();
}

TEST_F(FollowedStream, ContinuesAfterItsConsumerWasDeleted) {
  follow();
  append(2);
  expect_the_rest();
  ASSERT_EQ(ask("CONSUMER.DELETE.EVT." + consumer().at("name").get<std::string>()).at("success"), true);
  append(2);
  expect_the_rest();
}

TEST_F(FollowedStream, StartsAnywhereWhileMessagesArrive) {
  append(300, 10'000);
  auto& follower = follow();
  std::mt19937 random(39);
  for (int round = 0; round < 30; ++round) {
    const auto first = 1 + random() % stored_;
    follower.start_at(first);
    const auto batch = follower.receive(1, answer_limit());
    ASSERT_EQ(batch.size(), 1U);
    ASSERT_EQ(batch.front().sequence, first);
  }
}

}  // namespace
}  // namespace quadrille
