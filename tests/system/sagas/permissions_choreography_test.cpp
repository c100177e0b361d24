// The shop on a NATS whose permissions are derived from its contracts: enough for everything it declares, for nothing
// else.
#include "checker/load.hpp"
#include "core/uuid.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "local_servers/embedded/probe.hpp"
#include "operations/deploy/permissions.hpp"
#include "quadrille/error.hpp"
#include "shop_fixture.hpp"
#include "support/deployment/registry.hpp"
#include "support/places.hpp"
#include "support/raw_client.hpp"
#include "support/shared_postgres.hpp"
#include "tracker/api/control_client.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

class LeastPrivilege : public ::testing::Test {
 protected:
  static std::map<std::string, std::string> passwords() {
    std::map<std::string, std::string> result;
    for (const auto* user : {"deployer", "operator", "tracker", "order", "payment", "inventory", "shipping"})
      result[user] = std::string("pw-of-") + user;
    return result;
  }
  static dev::System::Options options(const fs::path& folder) {
    const checker::Contracts contracts({root() / "tests/contracts/shop"}, {});
    dev::System::Options options{.folder = folder, .services = shop::shop_services(binaries())};
    options.nats_config = deploy::nats_permissions(contracts.reading().model);
    options.nats_passwords = passwords();
    for (const auto& [user, password] : passwords())
      options.nats_environment[deploy::password_variable(user)] = password;
    for (auto& service : options.services) service.environment["QUADRILLE_LOG_LEVEL"] = "warn";
    return options;
  }
  int deploy_shop() {
    const auto tool = binaries() / "quadrille";
    embedded::ChildProcess process({.arguments = {tool.string(), "deploy", (root() / "tests/contracts/shop").string()},
                                    .environment = {{"QUADRILLE_NATS_URL", system_.nats_url("deployer")}},
                                    .output = folder_.path() / "deploy.log"});
    return process.wait(std::chrono::seconds(30)).value_or(-1);
  }
  std::unique_ptr<Broker> as(const std::string& user) {
    return jetstream::connect(
        {.url = system_.nats_url(user), .client_name = user, .publish_timeout = std::chrono::milliseconds(700)});
  }
  /// Sends the same message again while the server's answer is late.
  static Published publish(Broker& broker, const std::string& subject) {
    const Message message{subject, {{"Nats-Msg-Id", new_uuid()}}, "x"};
    auto result = Published::unknown;
    const auto answered = [&] {
      result = broker.publish(std::span(&message, 1)).front();
      return result != Published::unknown;
    };
    EXPECT_TRUE(embedded::await(answered, std::chrono::seconds(30))) << subject;
    return result;
  }
  /// Somebody with a user's password and none of our programs.
  support::RawClient raw(const std::string& user) {
    support::RawClient client(system_.nats().port());
    client.say(R"(CONNECT {"user": ")" + user + R"(", "pass": ")" + passwords().at(user) + "\"}\r\n");
    return client;
  }
  /// What the server says to it.
  static std::string tell(support::RawClient& client, const std::string& commands) {
    client.say(commands + "\r\nPING\r\n");
    return client.hear("PONG\r\n");
  }

  embedded::TemporaryFolder folder_;
  dev::System system_{support::on_shared_server(options(folder_.path()))};
};

TEST_F(LeastPrivilege, IsEnoughForTheShopOnceItIsDeployed) {
  ASSERT_EQ(deploy_shop(), 0) << embedded::tail(folder_.path() / "deploy.log");
  const auto opening = shop::usual_opening();
  shop::open_shop(system_, opening);
  system_.start_all();
  system_.await_all_ready();
  shop::Load load(system_, opening, 3);
  load.place(60);
  EXPECT_TRUE(shop::await_quiet(system_, 60, std::chrono::seconds(60)));
  for (const auto& violation : shop::audit(system_, opening, load.orders())) ADD_FAILURE() << violation;

  const auto contracts = (root() / "tests/contracts/shop").string();
  const auto operators = system_.nats_url("operator");
  for (const std::vector<std::string>& command : {std::vector<std::string>{"conform", contracts},
                                                  {"can-deploy", contracts, "--deployed", operators},
                                                  {"archive", "create", folder_.path() / "all.qarc"}}) {
    std::vector<std::string> arguments{binaries() / "quadrille"};
    arguments.insert(arguments.end(), command.begin(), command.end());
    embedded::ChildProcess tool({.arguments = arguments,
                                 .environment = {{"QUADRILLE_NATS_URL", operators}},
                                 .output = folder_.path() / "tool.log"});
    EXPECT_EQ(tool.wait(std::chrono::seconds(60)).value_or(-1), 0)
        << command.front() << ": " << embedded::tail(folder_.path() / "tool.log");
  }
}

TEST_F(LeastPrivilege, IsNotEnoughForWhatAContractDoesNotDeclare) {
  ASSERT_EQ(deploy_shop(), 0);
  const auto payment = as("payment");
  EXPECT_EQ(publish(*payment, "evt.1.payment.payment.PaymentCaptured"), Published::stored);
  EXPECT_EQ(publish(*payment, "evt.1.supervision.payment.StepStuck"), Published::stored);
  EXPECT_EQ(publish(*payment, "evt.1.supervision.order.StepStuck"), Published::refused);
  EXPECT_EQ(publish(*payment, "evt.1.order.order.OrderPlaced"), Published::refused);
  Topology another;
  ConsumerSpec consumer;
  consumer.name = "payment-spy-1";
  consumer.filter = "evt.1.shipping.>";
  another.consumers.push_back(consumer);
  EXPECT_THROW(payment->ensure(another), Error)
      << "a service may create no consumer: any consumer could read everything";
}

TEST_F(LeastPrivilege, HoldsForWhatTheBrokerAnswersToo) {
  ASSERT_EQ(deploy_shop(), 0);
  const auto owner = as("deployer");
  std::size_t said = 0;
  for (; said < 3; ++said) ASSERT_EQ(publish(*owner, "evt.1.order.order.OrderPlaced"), Published::stored);
  auto payment = raw("payment");
  auto tracker = raw("tracker");
  // Each answer is a valid request: to remove what came before, to delete the stream, or an event of another.
  for (const std::string to : {"$JS.API.STREAM.PURGE.EVT", "$JS.API.STREAM.DELETE.EVT", "evt.1.order.order.Said"}) {
    tell(payment, "PUB evt.1.payment.payment.PaymentCaptured " + to + " 1\r\nx");
    ++said;
    tell(payment, "PUB $JS.API.CONSUMER.MSG.NEXT.EVT.payment-order-1 " + to + " 1\r\n{");
    tell(tracker, "PUB $JS.API.DIRECT.GET.EVT " + to + " 1\r\n{");
  }
  const auto kept = [&] {
    std::size_t messages = 0;
    jetstream::read_stream({.url = system_.nats_url("deployer"), .client_name = "deployer"}, "EVT", "evt.>",
                           [&](const Delivery&) { ++messages; });
    return messages;
  };
  EXPECT_TRUE(embedded::await([&] { return kept() == said; }, std::chrono::seconds(10)));
  EXPECT_FALSE(embedded::await([&] { return kept() != said; }, std::chrono::seconds(1)));
  EXPECT_THAT(
      tell(payment, "PUB $JS.API.CONSUMER.INFO.EVT.payment-order-1 $JS.ACK.EVT.shipping-payment-1.1.1.1.0.0 0\r\n"),
      ::testing::HasSubstr("Permissions Violation for Publish with Reply"))
      << "nor does it acknowledge what another has to handle";
}

TEST_F(LeastPrivilege, LetsNobodyNearTheConsumersOfOthers) {
  ASSERT_EQ(deploy_shop(), 0);
  const auto consumers =
      nlohmann::json::parse(as("deployer")->ask("$JS.API.CONSUMER.NAMES.EVT", "", 1, std::chrono::seconds(60)).at(0))
          .at("consumers")
          .get<std::vector<std::string>>();
  ASSERT_GT(consumers.size(), 100U);
  for (const std::string participant : {"order", "payment", "inventory", "shipping"}) {
    auto client = raw(participant);
    for (const auto& consumer : consumers) {
      if (!consumer.ends_with("-1")) continue;  // one lane is like another
      for (const auto& subject : {"$JS.API.CONSUMER.MSG.NEXT.EVT." + consumer, "$JS.API.CONSUMER.INFO.EVT." + consumer,
                                  "$JS.ACK.EVT." + consumer + ".1.1.1.1.0"})
        EXPECT_EQ(tell(client, "PUB " + subject + " 0\r\n").find("Permissions Violation") == std::string::npos,
                  consumer.starts_with(participant + "-"))
            << participant << " at " << subject;
    }
  }
}

TEST_F(LeastPrivilege, LetsOperatorsActAndTrackersOnlyRead) {
  ASSERT_EQ(deploy_shop(), 0);
  const auto owner = as("deployer");
  EXPECT_EQ(publish(*owner, "evt.1.order.order.OrderPlaced"), Published::stored);
  const auto payment = as("payment");
  const auto answer = [](const std::string& question) { return "re: " + question; };
  const auto questions = payment->serve("quadrille.control.payment", "payment", answer);
  const auto everybody = payment->serve("quadrille.control.instances", "", answer);
  const auto acts = payment->serve("quadrille.act.payment", "payment", answer);
  const auto ask = [](Broker& broker, const std::string& subject) {
    try {
      return broker.ask(subject, "?", 1, std::chrono::seconds(10)).empty() ? "silence" : "answer";
    } catch (const Error& error) {
      return error.disposition() == Disposition::stop ? "forbidden" : "error";
    }
  };
  const std::vector<std::string> consumers{"payment-order-1"};
  for (const auto* user : {"operator", "tracker"}) {
    const auto broker = as(user);
    EXPECT_STREQ(ask(*broker, "quadrille.control.payment"), "answer") << user;
    EXPECT_STREQ(ask(*broker, "quadrille.control.instances"), "answer") << user;
    EXPECT_STREQ(ask(*broker, "quadrille.control.nobody"), "silence") << user;
    EXPECT_STREQ(ask(*broker, "quadrille.act.payment"), std::string_view(user) == "operator" ? "answer" : "forbidden");
    EXPECT_EQ(broker->progress(consumers).size(), 1U) << user;
    EXPECT_EQ(publish(*broker, "evt.1.order.order.OrderPlaced"), Published::refused) << user;
    Topology another;
    ConsumerSpec consumer;
    consumer.name = std::string(user) + "-1";
    consumer.filter = "evt.1.shipping.>";
    another.consumers.push_back(consumer);
    EXPECT_THROW(broker->ensure(another), Error) << user << " leaves no consumer behind";
    const jetstream::JetStreamSettings settings{.url = system_.nats_url(user), .client_name = user};
    std::size_t read = 0;
    jetstream::read_stream(settings, "EVT", "evt.>", [&](const Delivery&) { ++read; });
    EXPECT_EQ(read, 1U) << user;
    EXPECT_NO_THROW(static_cast<void>(deploy::read_registry(settings))) << user;
  }
  try {
    control::v1::Ask act;
    act.mutable_retry_all()->set_dry_run(true);
    static_cast<void>(
        tracker::ControlClient({.url = system_.nats_url("tracker"), .client_name = "tracker"}).act("payment", act));
    ADD_FAILURE() << "a tracker without an operator's user has acted";
  } catch (const Error& error) {
    EXPECT_THAT(error.what(), ::testing::HasSubstr("QUADRILLE_OPERATOR_NATS_URL"));
  }
  auto asks_itself = raw("tracker");
  EXPECT_THAT(tell(asks_itself,
                   "SUB quadrille.control.tracker 1\r\nPUB quadrille.control.tracker quadrille.act.payment 1\r\n?"),
              ::testing::HasSubstr("MSG quadrille.control.tracker 1 quadrille.act.payment 1"));
  EXPECT_THAT(tell(asks_itself, "PUB quadrille.act.payment 1\r\n!"),
              ::testing::HasSubstr("Permissions Violation for Publish to \"quadrille.act.payment\""))
      << "who is asked may answer, and not act by it";
  EXPECT_STREQ(ask(*payment, "quadrille.control.order"), "forbidden") << "participants do not ask each other";
  EXPECT_STREQ(ask(*payment, "quadrille.act.payment"), "forbidden");
  EXPECT_EQ(payment->progress(consumers).size(), 1U) << "its own";
}

TEST_F(LeastPrivilege, IsWhatTheCheckOfARunningServerSays) {
  const auto check = [&](const std::vector<std::string>& more) {
    std::vector<std::string> arguments{(binaries() / "quadrille").string(), "check",
                                       (root() / "tests/contracts/shop").string()};
    arguments.insert(arguments.end(), more.begin(), more.end());
    embedded::ChildProcess process({.arguments = arguments, .output = folder_.path() / "check.log"});
    const auto code = process.wait(std::chrono::seconds(60)).value_or(-1);
    return std::to_string(code) + "\n" + embedded::tail(folder_.path() / "check.log");
  };
  // Nothing is there yet; then everything is; each participant may do what its contract says and no more.
  EXPECT_THAT(check({"--server", system_.nats_url("deployer")}), ::testing::HasSubstr("QDR193: stream EVT is missing"));
  ASSERT_EQ(deploy_shop(), 0);
  EXPECT_THAT(check({"--server", system_.nats_url("deployer")}), ::testing::StartsWith("0\n"));
  for (const auto* participant : {"order", "payment"}) {
    const auto own = check({"--server", system_.nats_url(participant), "--as", participant});
    EXPECT_THAT(own, ::testing::StartsWith("0\n"));
    EXPECT_THAT(own, ::testing::Not(::testing::HasSubstr("QDR195")));
  }
  EXPECT_THAT(check({"--server", system_.nats_url("payment"), "--as", "order"}),
              ::testing::HasSubstr("user may not subscribe to replies on _INBOX_order."));
  const embedded::NatsServer narrow(
      {.folder = folder_.path() / "narrow", .extra_config = R"(authorization { users: [ { user: order, password: pw,
      permissions: { publish: { deny: ["evt.*.order.>"] } } } ] })"});
  const auto order = "nats://order:pw@127.0.0.1:" + std::to_string(narrow.port());
  auto topology = Topology();
  jetstream::connect({.url = order, .client_name = "order"})->ensure(topology);
  EXPECT_THAT(check({"--server", order, "--as", "order"}),
              ::testing::AllOf(::testing::HasSubstr("QDR195: order may not publish evt.*.order.>"),
                               ::testing::HasSubstr("QDR195: order may publish evt.*.payment.>")));
  const auto mighty = check({"--server", system_.nats_url("deployer"), "--as", "order"});
  EXPECT_THAT(mighty, ::testing::HasSubstr("QDR195: order may publish evt.*.payment.>"));
  EXPECT_THAT(mighty, ::testing::HasSubstr("QDR195: order may delete streams"));
}

}  // namespace
}  // namespace quadrille
