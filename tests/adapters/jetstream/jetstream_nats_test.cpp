#include "adapters/jetstream/jetstream_fixture.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/raw_client.hpp"

#include <fstream>
#include <set>
#include <sstream>

namespace quadrille {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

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

TEST_F(JetStream, PullsAgainAfterAnOrdinaryStatusAndWarnsOfAnyOther) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  auto patient = topology();
  patient.consumers[0].ack_wait = std::chrono::hours(1);
  broker->ensure(patient);
  const auto receiver = broker->receiver();
  struct Case {
    std::string status;
    std::string next_request{};  ///< if it follows at once
    bool warns = false;
  };
  int count = 0;
  for (const auto& [status, next_request, warns] :
       std::vector<Case>{{"408 Request Timeout", R"({"batch":15,"expires":4000000000})"},
                         {"404 No Messages", R"({"batch":15,)"},
                         {"409 Exceeded MaxRequestBatch of 3", R"({"batch":3,)"},
                         {"409 Leadership Change"},
                         {"409 Server Shutdown"},
                         {"409 Consumer Deleted", "", true}}) {
    const auto consumer = "scripted-order-" + std::to_string(++count);
    support::RawClient script(server.port());
    script.say("CONNECT {\"headers\": true}\r\nSUB $JS.API.CONSUMER.MSG.NEXT.EVT." + consumer + " 1\r\nPING\r\n");
    script.hear("PONG");
    receiver->listen({"tester-order-1", consumer});
    EXPECT_TRUE(receiver->receive(1, {}).empty());
    std::istringstream request(script.hear("000}"));
    std::string inbox;
    while (request >> inbox && !inbox.starts_with("_INBOX")) continue;
    const auto headers = "NATS/1.0 " + status + "\r\n\r\n";
    const auto size = " " + std::to_string(headers.size());
    script.say("HPUB " + inbox + size + size + "\r\n" + headers + "\r\nPING\r\n");
    script.hear("PONG");
    ASSERT_EQ(publish(*broker, "behind the status"), Published::stored);
    receiver->ack(receiver->receive(1, answer_limit()));
    EXPECT_TRUE(receiver->receive(1, {}).empty());
    if (!next_request.empty()) {
      EXPECT_NE(script.hear("000}").find(next_request), std::string::npos) << status;
    }
    EXPECT_EQ(warnings().find("consumer " + consumer + " of stream EVT answers " + status) != std::string::npos, warns)
        << warnings();
  }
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

}  // namespace
}  // namespace quadrille
