// Own settings and the provider client in whole programs.
#include "unit/provider/billed.hpp"

#include "local_servers/dev/system.hpp"
#include "quadrille/runtime.hpp"
#include "quadrille/testing/message.hpp"
#include "support/eventually.hpp"
#include "support/mock_provider.hpp"
#include "support/program.hpp"
#include "support/shared_postgres.hpp"

#include <gmock/gmock.h>
#include <httplib.h>

#include <csignal>
#include <fstream>

namespace billed {
namespace {

using quadrille::Runtime;
using quadrille::support::MockProvider;
using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class BilledProgram : public ::testing::Test {
 protected:
  static quadrille::Answer run(const std::string& participant, std::vector<std::string> words,
                               std::map<std::string, std::string> environment = {}) {
    words.insert(words.begin(), quadrille::binaries() / "billed");
    environment["QUADRILLE_PARTICIPANT"] = participant;
    return quadrille::run(std::move(words), std::move(environment));
  }
  static quadrille::Answer print_config(const std::string& participant, std::vector<std::string> words) {
    words.insert(words.end(), {"--database-url", "unused", "--print-config"});
    return run(participant, std::move(words), {{"QUADRILLE_REGION", "near-{participant}"}});
  }
  std::string file(const std::string& name, const std::string& content) {
    std::ofstream(folder.path() / name) << content;
    return folder.path() / name;
  }

  const quadrille::embedded::TemporaryFolder folder;
};

TEST_F(BilledProgram, EachParticipantTakesItsOwnSettingsAndSkipsThoseOfOthers) {
  const std::vector<std::string> shared{"--fee", "5", "--config", file("all", "bank-url = https://bank.example\n")};
  const auto payment = print_config("payment", shared);
  EXPECT_EQ(payment.exit_code, 0) << payment.output;
  EXPECT_THAT(payment.output, AllOf(ContainsRegex("fee = \"5\" +# flag"), HasSubstr("\"https://bank.example\""),
                                    HasSubstr("region = \"near-payment\"")));
  const auto order = print_config("order", shared);
  EXPECT_EQ(order.exit_code, 0) << order.output;
  EXPECT_THAT(order.output, AllOf(Not(HasSubstr("bank-url")), HasSubstr("region = \"near-order\"")));
  EXPECT_THAT(print_config("payment", {"--payment.bank-url=https://a.example"}).output, HasSubstr("a.example"));
}

TEST_F(BilledProgram, AMissingMisspeltOrMisdirectedSettingStopsIt) {
  const auto missing = print_config("payment", {});
  EXPECT_EQ(missing.exit_code, 2);
  EXPECT_THAT(missing.output, HasSubstr("--bank-url (or QUADRILLE_BANK_URL"));
  EXPECT_EQ(print_config("order", {"--fees", "5"}).exit_code, 2);
  EXPECT_EQ(print_config("order", {"--order.fee", "5"}).exit_code, 2);
  EXPECT_EQ(print_config("order", {"--config", file("own", "order.fee = 5\n")}).exit_code, 2);
}

TEST_F(BilledProgram, StopsInOrderBesideAThreadOfItsOwn) {
  quadrille::dev::System::Options options;
  options.folder = folder.path() / "system";
  std::filesystem::create_directories(options.folder);
  for (const auto* name : {"order", "payment", "shipping"}) options.services.push_back({name, "unused"});
  quadrille::dev::System system(quadrille::support::on_shared_server(options));
  std::vector<std::string> words{quadrille::binaries() / "billed", "--nats-url", system.nats().url(), "--bank-url",
                                 "http://127.0.0.1:" + std::to_string(quadrille::embedded::free_port())};
  for (const auto& service : options.services)
    words.push_back("--" + service.participant + ".database-url=" + system.service_url(service.participant));
  const auto log = folder.path() / "log";
  quadrille::embedded::ChildProcess program({.arguments = words, .output = log});
  const auto all_log = [&](const std::string& text) {
    return std::ranges::all_of(options.services, [&](const auto& service) {
      return quadrille::content(log).find(service.participant + ": " + text) != std::string::npos;
    });
  };
  ASSERT_TRUE(quadrille::embedded::await([&] { return all_log("ready"); }, std::chrono::seconds(60)))
      << quadrille::content(log);
  // Linux offers a signal for the process to the thread whose id it is sent to.
  for (const auto& thread : std::filesystem::directory_iterator("/proc/" + std::to_string(program.pid()) + "/task"))
    if (const int id = std::stoi(thread.path().filename()); id != program.pid()) ::kill(id, SIGTERM);
  EXPECT_EQ(program.wait(std::chrono::seconds(60)), 0);
  EXPECT_TRUE(all_log("stopped")) << quadrille::content(log);
}

TEST(EmbeddedSettings, EachRuntimeConfiguresTheMembersOfItsParticipant) {
  Order order;
  Payment first;
  Payment second;
  const Runtime without_bank(order, {{"database-url", "unused"}});
  const Runtime one(first, {{"database-url", "unused"}, {"bank-url", "https://one.example"}, {"fee", "1"}});
  EXPECT_THROW(Runtime(second, {{"database-url", "unused"}}), quadrille::Error);
  const Runtime two(second, {{"database-url", "unused"}, {"bank-url", "https://two.example"}});
  EXPECT_EQ(first.fee.get(), 1);
  EXPECT_EQ(second.fee.get(), 30);
}

TEST_F(BilledProgram, ALostChargeIsSettledRefundedAndReplayedWithoutTheProvider) {
  MockProvider bank;
  bank.answer_with([](const MockProvider::Request& request) {
    return request.line() == "POST /charges" ? MockProvider::Reply{"", true} : MockProvider::reply(200);
  });
  const std::string token = "sk_test_0123456789";
  const std::map<std::string, std::string> settings{
      {"QUADRILLE_BANK_URL", bank.url()}, {"QUADRILLE_BANK_TOKEN_FILE", file("token", token)}, {"QUADRILLE_FEE", "7"}};
  quadrille::dev::System::Options options;
  options.folder = folder.path() / "system";
  std::filesystem::create_directories(options.folder);
  for (const auto* name : {"order", "payment", "shipping"}) {
    auto environment = settings;
    environment.insert({{"QUADRILLE_PARTICIPANT", name}, {"QUADRILLE_LOG_LEVEL", "debug"}});
    options.services.push_back({name, quadrille::binaries() / "billed", environment});
  }
  quadrille::dev::System system(quadrille::support::on_shared_server(options));
  for (const auto* name : {"payment", "shipping"}) system.start(name);
  for (const auto* name : {"payment", "shipping"}) system.await_ready(name);
  const auto operate = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"--nats-url", system.nats_url("operator")});
    return quadrille::tool(words);
  };

  Order order;
  Runtime orders(order, {{"nats-url", system.nats_url("order")}, {"database-url", system.service_url("order")}});
  orders.start();
  const auto receipt =
      orders.submit("Place", quadrille::testing::message<PlaceOrder>("order_id: '1' item: 'lamp' cents: 300"), "1");
  ASSERT_TRUE(quadrille::eventually([&] { return !bank.requests().empty(); }));
  const auto charge = bank.requests().front();
  EXPECT_EQ(charge.body, R"({"amount":307,"order":"1"})");
  EXPECT_EQ(charge.header("authorization"), "Bearer " + token);
  const std::vector<std::string> settle{"calls",         "settle",
                                        "--participant", "payment",
                                        "--key",         charge.header("idempotency-key"),
                                        "--answer",      R"({"id":"ch_9"})",
                                        "--why",         "the provider has it"};
  ASSERT_TRUE(quadrille::eventually([&] { return operate(settle).exit_code == 0; }));  // refused during an attempt
  ASSERT_TRUE(quadrille::eventually([&] { return orders.wait(receipt, std::chrono::seconds(1)).has_value(); }));
  EXPECT_EQ(bank.requests().back().body, R"({"charge":"ch_9"})");

  const std::string recorded = folder.path() / "1.case";
  const auto exported = operate({"case", "export", "--saga", receipt.saga_id, "--with-personal-data", "-o", recorded});
  ASSERT_EQ(exported.exit_code, 0) << exported.output;
  EXPECT_THAT(quadrille::content(recorded) + quadrille::content(system.log("payment")), Not(HasSubstr(token)));
  const auto sent = bank.requests().size();
  const auto same = run("payment", {"case", "run", recorded, "--fee", "7"});
  EXPECT_EQ(same.exit_code, 0) << same.output;
  auto changed = settings;
  changed["QUADRILLE_FEE"] = "8";
  EXPECT_EQ(run("payment", {"case", "run", recorded}, changed).exit_code, 1);
  EXPECT_EQ(bank.requests().size(), sent);
}

/// The three participants as processes, with a mock provider.
class BilledSystem : public BilledProgram {
 protected:
  BilledSystem() {
    quadrille::dev::System::Options options;
    options.folder = folder.path() / "system";
    std::filesystem::create_directories(options.folder);
    for (const auto* name : {"order", "payment", "shipping"})
      options.services.push_back({name,
                                  quadrille::binaries() / "billed",
                                  {{"QUADRILLE_PARTICIPANT", name}, {"QUADRILLE_BANK_URL", bank.url()}}});
    system = std::make_unique<quadrille::dev::System>(quadrille::support::on_shared_server(options));
    for (const auto* name : {"payment", "shipping"}) system->start(name);
    for (const auto* name : {"payment", "shipping"}) system->await_ready(name);
  }
  void start_orders(const std::string& timeout) {
    orders = std::make_unique<Runtime>(
        order, std::multimap<std::string, std::string>{{"nats-url", system->nats_url("order")},
                                                       {"database-url", system->service_url("order")},
                                                       {"timeout", "Expire=" + timeout}});
    orders->start();
  }
  auto place(const std::string& id) {
    return orders->submit(
        "Place", quadrille::testing::message<PlaceOrder>("item: 'book' cents: 300 order_id: '" + id + "'"), id);
  }
  bool ends(const auto& receipt) {
    return quadrille::eventually([&] { return orders->wait(receipt, std::chrono::seconds(1)).has_value(); });
  }
  bool prints(std::vector<std::string> words, const std::string& text) {
    words.insert(words.end(), {"--nats-url", system->nats_url("operator")});
    std::string output;
    const bool is_found =
        quadrille::eventually([&] { return (output = quadrille::tool(words).output).find(text) != std::string::npos; });
    if (!is_found) std::cerr << output;
    return is_found;
  }

  MockProvider bank;
  std::unique_ptr<quadrille::dev::System> system;
  Order order;
  std::unique_ptr<Runtime> orders;
};

TEST_F(BilledSystem, AnOperatorSeesAnOutageAndTheBodyOfARefusal) {
  bank.answer_with(MockProvider::reply(503));
  start_orders("1h");
  const auto waiting = place("1");
  ASSERT_TRUE(prints({"status", "--format", "table"}, "payment has waited for provider bank"));
  EXPECT_TRUE(quadrille::eventually([&] {
    const auto metrics = httplib::Client("http://" + system->http("payment")).Get("/metrics");
    return metrics && metrics->body.find(R"(provider_waiting_messages{participant="payment",provider="bank"} 1)") !=
                          std::string::npos;
  }));
  bank.answer_with(MockProvider::reply(200, R"({"id":"ch_1"})"));
  ASSERT_TRUE(ends(waiting));

  bank.answer_with(MockProvider::reply(422, R"({"why":[{"text":"Ada is blocked"}]})"));
  const auto refused = place("2");
  ASSERT_TRUE(prints({"parked", "list", "--participant", "payment"}, "returned 422"));
  EXPECT_TRUE(prints({"replay", "--saga", refused.saga_id, "--personal", "--format", "html"}, "Ada is blocked"));
  EXPECT_THAT(quadrille::content(system->log("payment")), Not(HasSubstr("Ada")));
}

TEST_F(BilledSystem, AnOrderThatTimedOutWhilePaymentWasDownIsNotCharged) {
  system->process("payment").kill();
  start_orders("1s");
  const auto receipt = place("1");
  ASSERT_TRUE(prints({"replay", "--saga", receipt.saga_id}, "ShipmentRefused"));
  std::this_thread::sleep_for(std::chrono::seconds(2));  // a fresh trigger does not wait
  system->start("payment");
  ASSERT_TRUE(ends(receipt));
  EXPECT_EQ(bank.requests().size(), 0U);
}

}  // namespace
}  // namespace billed
