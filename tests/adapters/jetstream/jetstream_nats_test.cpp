#include "adapters/jetstream/jetstream_fixture.hpp"
#include "jetstream/ack_subject.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/raw_client.hpp"

#include <fstream>
#include <set>

namespace quadrille {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(JetStream, GoesOnByItselfWhenTheServerWasKilledAndCameBack) {
  embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url(), answer_limit(), milliseconds(700));  // a kill loses answers
  broker->ensure(topology());
  const auto receiver = broker->receiver();
  receiver->listen({"tester-order-1"});
  std::set<std::string> wanted;
  std::set<std::string> heard;
  const auto end = std::chrono::steady_clock::now() + seconds(60) * embedded::slowness;
  for (int i = 0; i < 60; ++i) {
    if (i == 20 || i == 40) {
      server.kill();
      server.start();
    }
    const auto payload = std::to_string(i);
    wanted.insert(payload);
    const Message message{"evt.1.order.order.E", {{"Nats-Msg-Id", "id-" + payload}}, payload};
    while (broker->publish(std::span(&message, 1)).front() != Published::stored)
      ASSERT_LT(std::chrono::steady_clock::now(), end);
    for (const auto& delivery : receiver->receive(100, milliseconds(1))) {
      heard.insert(delivery.message.payload);
      receiver->ack(std::span(&delivery, 1));
    }
  }
  while (heard != wanted && std::chrono::steady_clock::now() < end)
    for (const auto& delivery : receiver->receive(100, milliseconds(100))) {
      heard.insert(delivery.message.payload);
      receiver->ack(std::span(&delivery, 1));
    }
  EXPECT_EQ(heard, wanted);
}

TEST_F(JetStream, ReadsWhatFollowsAnEmptyHeader) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  broker->ensure(topology());
  const auto receiver = broker->receiver();
  receiver->listen({"tester-order-1"});
  const std::map<std::string, std::string> ours{{"ce-causationid", ""}, {"ce-hops", "0"}, {"ce-id", "ours"}};
  const Message message{"evt.1.order.order.E", ours, "x"};
  ASSERT_EQ(broker->publish(std::span(&message, 1)).front(), Published::stored);
  const std::string headers = "NATS/1.0\r\nce-causationid: \r\nce-contract:\r\nce-hops: 0\r\nce-id: another's\r\n\r\n";
  support::RawClient another(server.port());
  ASSERT_TRUE(another.say("CONNECT {\"headers\": true}\r\nHPUB evt.1.order.order.E " + std::to_string(headers.size()) +
                          " " + std::to_string(headers.size() + 1) + "\r\n" + headers + "x\r\nPING\r\n"));
  EXPECT_NE(another.hear("PONG").find("PONG"), std::string::npos);
  std::map<std::string, std::string> hops;
  while (hops.size() < 2)
    for (const auto& delivery : receiver->receive(10, milliseconds(100)))
      hops[delivery.message.headers.at("ce-id")] = delivery.message.headers.at("ce-hops");
  EXPECT_EQ(hops, (std::map<std::string, std::string>{{"ours", "0"}, {"another's", "0"}}));
}

TEST_F(JetStream, AnswersOnlyWhereAnswersGo) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  const auto serving =
      broker->serve("quadrille.test", "", [](const std::string& question) { return "re: " + question; });
  support::RawClient asker(server.port());
  asker.say(
      "CONNECT {}\r\nSUB evt.> 1\r\nSUB _INBOX.> 2\r\nPUB quadrille.test evt.1.order.order.OrderPlaced 1\r\n1\r\n"
      "PUB quadrille.test _INBOX.asker 1\r\n2\r\n");
  EXPECT_EQ(asker.hear("re: 2").find("re: 1"), std::string::npos) << "an event that another wants said by us";
}

TEST_F(JetStream, SaysWhereItCouldNotConnectAndKeepsThePasswordToItself) {
  const auto port = std::to_string(embedded::free_port());
  const auto text = stop_text([&] { connect("nats://shop:s3cret@127.0.0.1:" + port, milliseconds(300)); });
  EXPECT_NE(text.find("cannot reach NATS at nats://shop:***@127.0.0.1:" + port + " (setting nats-url)"),
            std::string::npos)
      << text;
  EXPECT_EQ(text.find("s3cret"), std::string::npos);
}

TEST_F(JetStream, LogsInWithAnNKey) {
  const std::string key = "UBDIPG364GXXT3II25IQKNP7TG73Y2YCBLWEWASBJO2BHC3YM4IY4ZI4";
  const auto seed = folder_.path() / "seed";
  std::ofstream(seed) << "SUAEYG7ABEVED3DYIVYW777O7HILCLQQONRJAZ6AZK5RI5ZWACTG6WZYAY\n";  // of this test alone
  const embedded::NatsServer server(
      {.folder = folder_.path(), .extra_config = "authorization { users: [ { nkey: " + key + " } ] }"});
  jetstream::JetStreamSettings settings{.url = server.url(), .client_name = "tester"};
  settings.connect_timeout = milliseconds(500);
  EXPECT_THROW(static_cast<void>(jetstream::connect(settings)), Error) << "without it nobody gets in";
  settings.connect_timeout = answer_limit();
  settings.nkey = key;
  settings.nkey_seed_file = seed.string();
  EXPECT_NO_THROW(jetstream::connect(settings)->ensure(topology()));
}

TEST_F(JetStream, AnswersRefusedForASubjectTheServerForbids) {
  const embedded::NatsServer server(
      {.folder = folder_.path(),
       .extra_config = R"(authorization { users: [ { user: "shop", password: "pw", permissions: {
      publish: { allow: ["evt.*.order.>", "$JS.API.>", "$JS.ACK.>"] }, subscribe: { allow: ["_INBOX_tester.>"] } } } ] })"});
  // The publish timeout is short, because the broker's destructor waits that long for the forbidden message.
  const auto broker =
      connect("nats://shop:pw@127.0.0.1:" + std::to_string(server.port()), answer_limit(), milliseconds(700));
  broker->ensure(topology());
  const auto answer_to = [&](const std::string& payload, const std::string& subject) {
    auto answer = Published::unknown;
    const auto is_known = [&] {
      answer = publish(*broker, payload, subject);
      return answer != Published::unknown;
    };
    EXPECT_TRUE(embedded::await(is_known, seconds(10))) << payload;
    return answer;
  };
  EXPECT_EQ(answer_to("mine", "evt.1.order.order.E"), Published::stored);
  EXPECT_EQ(answer_to("not mine", "evt.1.payment.payment.E"), Published::refused);
  EXPECT_EQ(answer_to("mine again", "evt.1.order.order.E"), Published::stored);
}

TEST_F(JetStream, TakesItsLimitOfAMessageFromTheServer) {
  const embedded::NatsServer server({.folder = folder_.path(), .extra_config = "max_payload: 2048"});
  EXPECT_EQ(connect(server.url())->max_message_bytes(), 2048U);
}

TEST_F(JetStream, LetsNobodyRemoveWhatOthersHaveRegistered) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  broker->ensure(topology());
  const auto put = [&](const std::string& key, std::map<std::string, std::string> headers) {
    const Message message{bucket_subject(Topology{}.registry, key), std::move(headers), "contract"};
    return broker->publish(std::span(&message, 1)).front();
  };
  ASSERT_EQ(put("payment.1", {}), Published::stored);
  EXPECT_NE(put("shipping.1", {{"Nats-Rollup", "all"}}), Published::stored);
  std::vector<std::string> left;
  jetstream::read_stream({.url = server.url(), .client_name = "reader"}, "KV_" + Topology{}.registry, ">",
                         [&](const Delivery& delivery) { left.push_back(delivery.message.subject); });
  EXPECT_EQ(left, std::vector{bucket_subject(Topology{}.registry, "payment.1")});
}

TEST_F(JetStream, AnswersUnknownWhileNobodyStoresTheSubject) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  EXPECT_EQ(publish(*broker, "too early"), Published::unknown);
  broker->ensure(topology());
  EXPECT_EQ(publish(*broker, "now"), Published::stored);
}

TEST_F(JetStream, ReadsAStreamForToolsAndLeavesNothingBehind) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  broker->ensure(topology());
  const jetstream::JetStreamSettings settings{.url = server.url(), .client_name = "reader"};
  std::vector<std::string> read;
  const auto take = [&](const Delivery& delivery) { read.push_back(delivery.message.payload); };
  jetstream::read_stream(settings, "EVT", "evt.>", take);
  EXPECT_TRUE(read.empty());
  for (const auto* payload : {"1", "2", "3"}) ASSERT_EQ(publish(*broker, payload), Published::stored);
  jetstream::read_stream(settings, "EVT", "evt.>", take);
  EXPECT_EQ(read, (std::vector<std::string>{"1", "2", "3"}));
  read.clear();
  ASSERT_EQ(publish(*broker, "other", "evt.2.payment.payment.E"), Published::stored);
  jetstream::read_stream(settings, "EVT", "evt.*.order.>", take);
  EXPECT_EQ(read.size(), 3U);
}

TEST_F(JetStream, HasNoMoreInItsHandsThanThereIsRoomForHoweverLargeTheMessages) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  auto wanted = topology();
  wanted.consumers[0].ack_wait = seconds(60);
  broker->ensure(wanted);
  constexpr std::size_t all = 200;  // of a megabyte each: far fewer than it takes of small ones
  const std::string payload(1'000'000, 'x');
  for (std::size_t i = 0; i < all; ++i) ASSERT_EQ(publish(*broker, payload), Published::stored);
  const auto receiver = broker->receiver();
  receiver->listen({wanted.consumers[0].name});
  support::RawClient asker(server.port());
  asker.say("CONNECT {}\r\nSUB answer 1\r\n");
  const auto in_its_hands = [&] {
    asker.say("PUB $JS.API.CONSUMER.INFO.EVT." + wanted.consumers[0].name + " answer 0\r\n\r\n");
    const std::string name = "\"num_ack_pending\":";
    const auto answer = asker.hear("num_redelivered");
    return std::stoul(answer.substr(answer.find(name) + name.size()));
  };
  for (int i = 0; i < 10; ++i) {  // each look at what has come asks for more, where there is room
    EXPECT_EQ(receiver->receive(1, answer_limit()).size(), 1U);
    ASSERT_FALSE(embedded::await([&] { return in_its_hands() > 130; }, milliseconds(150), milliseconds(50)));
  }
}

TEST_F(JetStream, DoesNotTakeHalfOfAStreamForAll) {
  embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  broker->ensure(topology());
  // More than the server sends ahead of what is taken.
  constexpr std::size_t all = 1'000;
  const std::string payload(100'000, 'x');
  std::vector<Message> messages;
  for (std::size_t i = 0; i < all; ++i)
    messages.push_back({"evt.1.order.order.E", {{"Nats-Msg-Id", std::to_string(i)}}, payload});
  for (std::size_t begin = 0; begin < all; begin += 50)
    static_cast<void>(broker->publish(std::span(messages).subspan(begin, 50)));
  std::size_t read = 0;
  const auto settings = jetstream::JetStreamSettings{
      .url = server.url(), .client_name = "reader", .connect_timeout = seconds(2), .warn = [](const auto&) {}};
  try {
    jetstream::read_stream(settings, "EVT", "evt.>", [&](const Delivery&) {
      if (++read == 1) server.kill();
    });
    FAIL() << "took " << read << " messages for all";
  } catch (const Error& error) {
    EXPECT_LT(read, all);
    EXPECT_NE(std::string(error.what()).find("stopped sending after"), std::string::npos) << error.what();
  }
  server.start();
  read = 0;
  jetstream::read_stream({.url = server.url(), .client_name = "reader"}, "EVT", "evt.>",
                         [&](const Delivery&) { ++read; });
  EXPECT_EQ(read, all);
}

TEST(AckSubject, IsReadInBothItsForms) {
  const auto first = jetstream::parse_ack_subject("$JS.ACK.EVT.payment-order-3.2.17.9.1796122091000000000.5");
  ASSERT_TRUE(first);
  EXPECT_EQ(first->consumer, "payment-order-3");
  EXPECT_EQ(first->deliveries, 2U);
  EXPECT_EQ(first->sequence, 17U);
  EXPECT_EQ(first->consumer_sequence, 9U);
  EXPECT_EQ(first->published_ns, 1'796'122'091'000'000'000);
  const auto second =
      jetstream::parse_ack_subject("$JS.ACK._.hash.EVT.payment-order-3.2.17.9.1796122091000000000.5.random");
  ASSERT_TRUE(second);
  EXPECT_EQ(second->consumer, "payment-order-3");
  EXPECT_EQ(second->sequence, 17U);
  for (const auto* other : {"", "_INBOX.x", "$JS.ACK.EVT.c.x.17.9.1.5", "$JS.ACK.too.short"})
    EXPECT_FALSE(jetstream::parse_ack_subject(other)) << other;
}

}  // namespace
}  // namespace quadrille
