// What takes seconds, or needs the tool. The quick run has the other tests of this suite.
#include "adapters/jetstream/jetstream_fixture.hpp"
#include "quadrille/exit_code.hpp"
#include "support/program.hpp"
#include "support/raw_client.hpp"

#include <nlohmann/json.hpp>

#include <future>
#include <set>
#include <vector>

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

TEST_F(JetStream, SaysThatJetStreamIsOff) {
  const embedded::NatsServer server({.folder = folder_.path(), .extra_config = "jetstream: disabled"});
  const auto broker = connect(server.url());
  const auto text = stop_text([&] { broker->ensure(topology()); });
  EXPECT_NE(text.find("is JetStream enabled on the server"), std::string::npos) << text;
}

/// As while a cluster has no leader: whoever runs a service starts it again, for it may go the next time.
TEST_F(JetStream, EndsWithExitCodeOneWhereItIsNotAnsweredInTime) {
  const embedded::NatsServer server({.folder = folder_.path(), .extra_config = "jetstream: disabled"});
  const auto broker = connect(server.url());
  try {
    broker->ensure(topology());
    ADD_FAILURE() << "nobody serves it";
  } catch (const Error& error) {
    EXPECT_EQ(exit_code_of(error), server_is_away) << error.what();
  }
}

TEST_F(JetStream, SaysThatTheUserMayNotMakeTheTopology) {
  const embedded::NatsServer server(
      {.folder = folder_.path(),
       .extra_config = R"(authorization { users: [ { user: "shop", password: "pw", permissions: {
      publish: { deny: ["$JS.API.>"] } } } ] })"});
  const auto broker = connect("nats://shop:pw@127.0.0.1:" + std::to_string(server.port()));
  const auto text = stop_text([&] { broker->ensure(topology()); });
  EXPECT_NE(text.find("does not let this user publish to $JS.API.STREAM.INFO."), std::string::npos) << text;
}

TEST_F(JetStream, WaitsForAClusterThatIsBeingPutTogether) {
  const int routes[] = {embedded::free_port(), embedded::free_port()};
  const auto cluster = [&](int own) {
    return "cluster { name: c, listen: \"127.0.0.1:" + std::to_string(routes[own]) +
           "\", routes: [ \"nats://127.0.0.1:" + std::to_string(routes[0]) +
           "\", \"nats://127.0.0.1:" + std::to_string(routes[1]) + "\" ] }";
  };
  const embedded::NatsServer first({.folder = folder_.path() / "1", .name = "n1", .extra_config = cluster(0)});
  const auto broker = connect(first.url());
  auto replicated = topology();
  replicated.replicas = 2;
  auto made = std::async(std::launch::async, [&] { broker->ensure(replicated); });
  // Longer than a server by itself is given: a leader needs both.
  EXPECT_EQ(made.wait_for(seconds(6)), std::future_status::timeout);
  const embedded::NatsServer second({.folder = folder_.path() / "2", .name = "n2", .extra_config = cluster(1)});
  EXPECT_NO_THROW(made.get());
}

TEST_F(JetStream, MakesItsConsumersThoughSomebodyDeletesTheStreamMeanwhile) {
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  const auto other = connect(server.url());
  auto many = topology();
  for (int i = 0; i < 400; ++i) {
    many.consumers.push_back(many.consumers.front());
    many.consumers.back().name = "further-order-" + std::to_string(i);
  }
  const std::vector names{many.consumers.front().name, many.consumers.back().name};
  const auto there = [&] { return other->progress(names).size(); };
  const auto deleted_in_between = [&] {
    static_cast<void>(other->ask("$JS.API.STREAM.DELETE.EVT", "", 1, answer_limit()));
    auto making = std::async(std::launch::async, [&] { broker->ensure(many); });
    while (there() == 0) {
    }
    static_cast<void>(other->ask("$JS.API.STREAM.DELETE.EVT", "", 1, answer_limit()));
    making.get();
    return there() == names.size();  // else it came too late
  };
  EXPECT_TRUE(embedded::await(deleted_in_between, seconds(60))) << warnings();
}

TEST_F(JetStream, TakesWhatSomebodyHasMadeFromTheExportedStreams) {
  using nlohmann::json;
  const embedded::NatsServer server({.folder = folder_.path()});
  const auto broker = connect(server.url());
  const auto make = [&](const std::string& what, const json& config) {
    const auto answers = broker->ask("$JS.API." + what, config.dump(), 1, answer_limit());
    ASSERT_EQ(answers.size(), 1U) << what;
    EXPECT_FALSE(json::parse(answers.front()).contains("error")) << answers.front();
  };
  const auto exported = json::parse(tool({"export", "tests/contracts/shop", "--format", "streams"}).output);
  for (const auto& stream : exported["streams"]) make("STREAM.CREATE." + stream["name"].get<std::string>(), stream);
  for (const auto& consumer : exported["consumers"]) {
    const auto& config = consumer["config"];
    const auto stream = consumer["stream"].get<std::string>();
    make("CONSUMER.DURABLE.CREATE." + stream + "." + config["durable_name"].get<std::string>(),
         {{"stream_name", stream}, {"config", config}});
  }
  const auto deployed = tool({"deploy", "tests/contracts/shop", "--nats-url", server.url()});
  EXPECT_EQ(deployed.exit_code, 0) << deployed.output;
}

}  // namespace
}  // namespace quadrille
