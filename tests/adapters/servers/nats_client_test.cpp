// Behaviour that must not depend on the version of nats.c.
#include "adapters/servers/helpers.hpp"
#include "adapters/servers/operator_mode.hpp"
#include "jetstream/connection.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "quadrille/exit_code.hpp"
#include "support/certificates.hpp"
#include "support/program.hpp"
#include "support/tcp_link.hpp"

#include <csignal>
#include <fstream>
#include <future>
#include <malloc.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace quadrille::servers {
namespace {

class NatsClient : public ::testing::Test {
 protected:
  [[nodiscard]] embedded::NatsServer start(const std::string& config = "") const {
    return embedded::NatsServer({.folder = folder_.path(), .port = port_, .extra_config = config});
  }
  static std::unique_ptr<Broker> connect(const std::string& url) {
    return jetstream::connect({.url = url, .client_name = "tester", .publish_timeout = 1s});
  }

  const embedded::TemporaryFolder folder_;
  const int port_ = embedded::free_port();
  const std::string address_ = "127.0.0.1:" + std::to_string(port_);
};

// A flush that times out can take the answer to the probe, and a healthy connection then counts as silent.
TEST_F(NatsClient, NoFlushOverlapsTheProbeForASilentServer) {
  const auto server = start("trace: true");
  support::TcpLink link;
  link.lead_to(port_);
  jetstream::Connection connection({.url = "nats://127.0.0.1:" + std::to_string(link.port())}, "busy", true);
  const auto pings_until = [&](const std::string& marker) {
    EXPECT_EQ(natsConnection_PublishString(connection.get(), marker.c_str(), ""), NATS_OK);
    EXPECT_TRUE(embedded::await([&] { return content(server.log()).find("PUB " + marker) != std::string::npos; }, 30s));
    const auto log = content(server.log());
    int count = 0;
    for (auto at = log.find("<<- [PING]"); at != std::string::npos; at = log.find("<<- [PING]", at + 1)) ++count;
    return count;
  };
  const auto at_first = pings_until("first");
  link.set(support::TcpLink::State::losing);
  const jetstream::SilenceWatch watch(connection.get(), [&] { connection.close(); }, 1ms);
  EXPECT_TRUE(embedded::await([&] { return pings_until("probing") > at_first; }, 30s));
  constexpr int flushes = 100;
  for (int i = 0; i < flushes; ++i) watch.flush();
  EXPECT_LT(pings_until("last") - at_first, flushes / 2);
  connection.close();
}

TEST_F(NatsClient, TlsSchemeSendsNoLoginInPlainText) {
  const auto server = start("trace: true");
  for (const auto& url :
       {"tls://ada:pw@" + address_, "TLS://ada:pw@" + address_, "nats://ada:pw@" + address_ + ", tls://" + address_})
    EXPECT_THAT(error_of([&] { return connect(url); }).what(), HasSubstr("require TLS"));
  EXPECT_THAT(content(server.log()), Not(HasSubstr("CONNECT")));
}

TEST_F(NatsClient, TlsSchemeUsesTheSystemTrustStore) {
  support::Certificates certificates(folder_.path());
  const auto authority = certificates.authority("ca");
  const auto own = certificates.signed_by("ca", "server", "IP:127.0.0.1,DNS:localhost");
  const auto server =
      start("tls { timeout: 30, cert_file: '" + own.certificate.string() + "', key_file: '" + own.key.string() + "' }");
  const std::vector<std::string> deploy{binaries() / "quadrille", "deploy",   "tests/contracts/shop",
                                        "--participant",          "shipping", "--nats-url",
                                        "tls://" + address_};
  EXPECT_THAT(run(deploy).output, HasSubstr("check --tls-ca"));
  const auto trusted = run(deploy, {{"SSL_CERT_FILE", authority.certificate}});
  EXPECT_EQ(trusted.exit_code, 0) << trusted.output;
}

TEST_F(NatsClient, DecodesTheLoginInAUrlOnce) {
  const auto server = start(R"(authorization { user: 'a:b', password: 'p,@/"\%41%z' })");
  EXPECT_NE(connect("nats://a%3Ab:p%2c%40%2F%22%5C%2541%z@" + address_ + "/"), nullptr);
}

TEST_F(NatsClient, DecodesTheLoginOfTheUrl) {
  const auto server = start(R"(authorization { user: ada, password: 'Xy%41\z' })");
  const auto deploy = [&](const std::string& password) {
    return tool({"deploy", "tests/contracts/shop", "--participant", "shipping", "--nats-url",
                 "ada:" + password + "@" + address_});
  };
  for (const auto* password : {R"(Xy%41\z)", R"(Xy%41\\z)"}) {
    const auto literal = deploy(password);
    EXPECT_NE(literal.exit_code, 0) << literal.output;
    EXPECT_THAT(literal.output, HasSubstr("check the login"));
    EXPECT_THAT(literal.output, Not(HasSubstr("Xy")));
  }
  const auto encoded = deploy("Xy%2541%5Cz");
  EXPECT_EQ(encoded.exit_code, 0) << encoded.output;
  EXPECT_THAT(encoded.output, Not(HasSubstr("warning")));
  EXPECT_THAT(deploy("Xy%42").output, HasSubstr("check the login"));
}

TEST_F(NatsClient, KeepsAPercentSignInTheTokenOfTheSecondServer) {
  const auto server = start("authorization { token: 'to%41ken' }");
  const embedded::NatsServer other(
      {.folder = folder_.path() / "other", .extra_config = "authorization { token: changed }"});
  EXPECT_NE(connect("first@127.0.0.1:" + std::to_string(other.port()) + ",to%2541ken@" + address_), nullptr);
}

TEST_F(NatsClient, TakesARotatedLoginOnlyForTheSameCluster) {
  const auto server = start("authorization { token: new }");
  const auto other = "127.0.0.1:" + std::to_string(embedded::free_port());
  EXPECT_NE(
      jetstream::connect({.url = "old@" + address_, .current_url = [&] { return "new@" + address_ + "," + other; }}),
      nullptr);
  ::testing::internal::CaptureStderr();
  EXPECT_NE(jetstream::connect({.url = "new@" + address_, .current_url = [&] { return "next@" + other; }}), nullptr);
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("restart the service"));
}

TEST_F(NatsClient, AsksForARestartWhileASecretIsBeingWritten) {
  const auto file = (folder_.path() / "secret").string();
  for (const int expected : {set_up_is_wrong, server_is_away}) {
    for (const auto& settings : std::vector<jetstream::JetStreamSettings>{
             {.url = address_, .tls_ca = file}, {.url = address_, .user = "ada", .password_file = file}})
      EXPECT_EQ(exit_code_of(error_of([&] { return jetstream::connect(settings); })), expected);
    std::ofstream(file).close();
  }
}

TEST_F(NatsClient, PublishReturnsWhileTheServerIsFrozen) {
  const auto server = start();
  const auto broker = connect(server.url());
  broker->ensure({});
  std::vector<Message> messages;
  for (int i = 0; i < 100; ++i)  // more than the socket buffers hold
    messages.push_back({"evt.1.a.a.A", {{"Nats-Msg-Id", std::to_string(i)}}, std::string(500'000, 'x')});
  kill(server.pid(), SIGSTOP);
  auto published = std::async(std::launch::async, [&] { return broker->publish(messages); });
  EXPECT_TRUE(eventually([&] { return published.wait_for(0s) == std::future_status::ready; }));
  kill(server.pid(), SIGCONT);
  EXPECT_EQ(published.get().back(), Published::unknown);
  for (auto& message : messages) message.payload = "x";
  EXPECT_TRUE(eventually([&] { return broker->publish(std::span(messages).last(10)).back() == Published::stored; }));
}

TEST_F(NatsClient, MessageThatTimesOutBeforeItIsWrittenStaysIntact) {
  mallopt(M_PERTURB, 0x5a);  // NOLINT(concurrency-mt-unsafe): freed memory is overwritten, so using it crashes
  const auto server = start();
  const auto broker = connect(server.url());
  broker->ensure({});
  const auto publish = [&](const std::string& id, std::size_t bytes) {
    const Message message{"evt.1.a.a.A", {{"Nats-Msg-Id", id}}, std::string(bytes, 'x')};
    return broker->publish(std::span(&message, 1)).front();
  };
  ASSERT_TRUE(eventually([&] { return publish("before", 1) == Published::stored; }));
  kill(server.pid(), SIGSTOP);
  // One write blocks, and the others wait behind it for longer than their timeout.
  std::vector<std::future<Published>> answers(24);
  for (std::size_t i = 0; i < answers.size(); ++i)
    answers[i] = std::async(std::launch::async, publish, std::to_string(i), 900'000);
  for (auto& answer : answers) EXPECT_NE(answer.get(), Published::refused);
  kill(server.pid(), SIGCONT);
  EXPECT_TRUE(eventually([&] { return publish("after", 1) == Published::stored; }));
}

TEST_F(NatsClient, RedeliveriesLeaveAStalledReceiver) {
  const auto server = start();
  const auto broker = connect(server.url());
  broker->ensure({.consumers = {{.name = "lane", .filter = "evt.1.>", .ack_wait = 5s}}});
  const auto stalled = broker->receiver();
  stalled->listen({"lane"});
  ASSERT_TRUE(stalled->receive(1, 1ms).empty());
  const std::vector<Message> messages{{"evt.1.a.a.A", {{"Nats-Msg-Id", "1"}}, "x"}};
  ASSERT_TRUE(eventually([&] { return broker->publish(messages).front() == Published::stored; }));
  const auto successor = broker->receiver();
  successor->listen({"lane"});
  std::vector<Delivery> received;
  ASSERT_TRUE(eventually([&] { return !(received = successor->receive(1, 1s)).empty(); }));
  EXPECT_LE(received.front().attempt, 2U);
}

TEST_F(NatsClient, SurvivesRepliesToFinishedRequests) {
  const auto server = start();
  const auto responder = connect(server.url());
  std::vector<std::unique_ptr<Serving>> instances;
  for (int i = 0; i < 8; ++i)
    instances.push_back(responder->serve("question", "", [](const std::string&) { return std::string(5'000, 'x'); }));
  const auto broker = connect(server.url());
  ASSERT_TRUE(eventually([&] { return !broker->ask("question", "", 1, 1s).empty(); }));
  std::vector<std::jthread> clients;
  for (int client = 0; client < 4; ++client)
    clients.emplace_back([&] {
      for (int i = 0; i < 1'000; ++i) ASSERT_EQ(broker->ask("question", "", 1, 60s).size(), 1U);
    });
}

TEST_F(NatsClient, EveryNKeyLoginSucceeds) {
  const auto keys = make_operator_mode();
  const auto server = start("authorization { timeout: 60, users: [{ nkey: " + keys.user_key + " }] }");
  const auto seed = folder_.path() / "seed";
  std::ofstream(seed) << keys.user_seed << "\r\n";
  const jetstream::JetStreamSettings settings{
      .url = server.url(), .client_name = "tester", .nkey = keys.user_key, .nkey_seed_file = seed};
  for (int i = 0; i < 600; ++i) ASSERT_NO_THROW(jetstream::ServerApi{settings}) << "login " << i;
}

/// A real server cannot be frozen reliably between its greeting and its reply to the login.
TEST_F(NatsClient, ConnectEndsIfTheServerStallsAfterItsGreeting) {
  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof address;
  ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
  ASSERT_EQ(listen(listener, 1), 0);
  const auto url = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  auto failure = std::async(std::launch::async, [&] {
    return error_of([&] { return jetstream::connect({.url = url, .client_name = "tester", .connect_timeout = 1ms}); });
  });
  const int client = accept(listener, nullptr, nullptr);
  const std::string greeting = "INFO {\"max_payload\":1024}\r\n";
  send(client, greeting.data(), greeting.size(), MSG_NOSIGNAL);
  EXPECT_TRUE(eventually([&] { return failure.wait_for(0s) == std::future_status::ready; }));
  close(client);
  close(listener);
  EXPECT_EQ(exit_code_of(failure.get()), server_is_away);
}

}  // namespace
}  // namespace quadrille::servers
