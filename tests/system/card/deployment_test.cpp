#include "system/card/card_deployment.hpp"
#include "system/card/ready_proxy.hpp"

#include <nlohmann/json.hpp>

#include <atomic>
#include <csignal>

namespace quadrille {
namespace {

/// Of five orders, one is declined and one is refunded.
httplib::Result place_card_order(httplib::Client client, int number, const std::string& caller = "ada") {
  const auto id = "order-" + std::to_string(number);
  const nlohmann::json order{{"order_id", id},
                             {"account", "ada"},
                             {"cents", number % 5 == 3 ? 60'000 : 100 + number},
                             {"lines", {{{"item", number % 5 == 4 ? "lamp" : "pen"}, {"count", 1}}}}};
  return client.Post("/orders", {{"Idempotency-Key", id}, {"X-User", caller}}, order.dump(), "application/json");
}

TEST_F(CardDeployment, ACustomerReachesOnlyHerOwnOrders) {
  command({"migrate", "--database-url", owner()});
  command({"deploy"});
  const int port = start("order").port;
  const auto as = [&](const std::string& customer) {
    httplib::Client client("127.0.0.1", port);
    client.set_default_headers({{"X-User", customer}, {"Prefer", "wait=1"}});
    return client;
  };
  const auto cancel = [&](const std::string& customer) {
    return as(customer).Post("/orders/cancel", {{"Idempotency-Key", "c"}}, R"({"order_id": "order-1"})",
                             "application/json");
  };
  EXPECT_EQ(place_card_order(httplib::Client("127.0.0.1", port), 1)->status, 201);
  EXPECT_EQ(place_card_order(httplib::Client("127.0.0.1", port), 2, "bob")->status, 400) << "on her account";
  EXPECT_THAT(as("ada").Get("/orders")->body, ::testing::HasSubstr("order-1"));
  EXPECT_THAT(as("bob").Get("/orders")->body, ::testing::Not(::testing::HasSubstr("order-1")));
  EXPECT_EQ(cancel("bob")->status, 404);
  EXPECT_EQ(cancel("ada")->status, 202);
  EXPECT_EQ(httplib::Client("127.0.0.1", port).Get("/orders?account=ada")->status, 401);
}

TEST_F(CardDeployment, StartsClosed) {
  command({"migrate", "--database-url", owner()});
  command({"deploy"});
  for (const auto* file : {"compose/compose.yaml", "kubernetes/order.yaml"})
    EXPECT_FALSE(std::regex_search(content(production_.parent_path() / file), std::regex("\n[^#\n]*CALLER.*none")))
        << file;
  const auto settings = production_ / "order.conf";
  const auto usual = content(settings);
  for (const auto* line : {"", "\nhttp-caller = none"}) {
    replace(settings, std::regex_replace(usual, std::regex("\nhttp-caller = .*"), line));
    auto& order = launch("order");
    EXPECT_EQ(order.process.wait(patience), 2) << line;
    EXPECT_THAT(content(order.log), ::testing::HasSubstr("the routes have access rules; set --http-caller"));
  }
}

TEST_F(CardDeployment, RefusesToDeployARenumberedField) {
  command({"migrate", "--database-url", owner()});
  command({"deploy"});
  EXPECT_EQ(place_card_order(httplib::Client("127.0.0.1", start("order").port), 1)->status, 201);
  const auto contract = production_.parent_path() / "contracts/card.proto";
  replace(contract, std::regex_replace(content(contract), std::regex("uint32 cents = 4"), "uint32 cents = 9"));
  Answer answer;
  EXPECT_TRUE(embedded::await([&] { return (answer = attempt({"deploy"})).exit_code == 1; }, patience));
  EXPECT_THAT(answer.output, ::testing::HasSubstr("cents had the number 4 and now has 9"));
}

TEST_F(CardDeployment, FailsNoRequestWhileInstancesAndSecretsAreReplaced) {
  command({"migrate", "--database-url", owner()});
  command({"deploy"});
  ReadyProxy proxy;
  const auto add = [&](const std::string& name) {
    auto& instance = start(name);
    if (name != "order") return &instance;
    proxy.add(instance.port);
    EXPECT_TRUE(embedded::await([&] { return proxy.uses(instance.port); }, patience));
    return &instance;
  };
  std::vector<Instance*> old;
  for (const auto* name : {"order", "order", "payment", "shipping", "tracker"}) old.push_back(add(name));
  ASSERT_FALSE(HasFailure());
  std::atomic<int> placed = 0;
  std::jthread load([&](const std::stop_token& stopping) {
    for (; !stopping.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
      const auto answer = place_card_order(proxy.client(), placed++);
      EXPECT_TRUE(answer && answer->status == 201) << (answer ? answer->body : "no answer");
    }
  });
  const auto have_ended = [&](int orders) {
    return embedded::await(
        [&] {
          return std::stoi(sql("cardshop_order", "SELECT count(*) FROM orders WHERE status <> 'placed'")) >= orders;
        },
        patience, std::chrono::milliseconds(300));
  };

  std::vector<Instance*> current;
  for (auto* instance : old) {
    current.push_back(add(instance->name));
    instance->process.signal(SIGTERM);
    ASSERT_TRUE(reports(*instance, 503)) << instance->name;
    ASSERT_TRUE(have_ended(placed + 5));
  }
  for (auto* instance : old) ASSERT_EQ(instance->process.wait(patience), 0) << instance->name;

  std::filesystem::copy(production_ / "tracker-token", path_ / "old-token");
  issue_certificates();
  sql("postgres", "SELECT pg_reload_conf()");
  change_passwords();
  nats_->stop();
  nats_->start();
  // A command whose own transaction is cut gets a 503, so the sessions of order end after the load.
  const std::string end_sessions = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename ~ ";
  sql("postgres", end_sessions + "'payment|shipping|tracker'");
  ASSERT_TRUE(have_ended(placed + 10));
  load = {};
  sql("postgres", end_sessions + "'order'");
  ASSERT_TRUE(have_ended(placed));
  for (auto* instance : current) {
    EXPECT_TRUE(reports(*instance, 200)) << instance->name;
    EXPECT_THAT(content(instance->log), ::testing::Not(::testing::HasSubstr("starting again")));
  }
  command({"status"});
  const auto last = "order-" + std::to_string(placed - 1);
  command({"saga", "show", last, "--personal"});
  EXPECT_THAT(attempt({"saga", "show", last, "--personal", "--token-file", path_ / "old-token"}).output,
              ::testing::HasSubstr("valid token"));

  const auto ledger = httplib::Client("127.0.0.1", bank_port_).Get("/ledger");
  ASSERT_TRUE(ledger);
  const auto charged = sql(
      "postgres",
      "SELECT string_agg(concat(c->>'order', '=', c->>'amount'), ' ' ORDER BY c->>'order') FROM json_array_elements('" +
          ledger->body + "'::json->'charges') c WHERE c->>'refunded' = 'false'");
  EXPECT_NE(charged, "");
  EXPECT_EQ(charged, sql("cardshop_order",
                         "SELECT string_agg(concat(order_id, '=', cents), ' ' ORDER BY order_id) FROM orders WHERE "
                         "status = 'shipped'"));
  EXPECT_EQ(sql("cardshop_shipping", "SELECT 1000 - count FROM stock WHERE item = 'pen'"),
            std::to_string(std::ranges::count(charged, '=')));
}

TEST_F(CardDeployment, AsksForARestartUntilItsServersArePrepared) {
  const auto expect_exit = [&](int code, const std::string& cause) {
    auto& instance = launch("order");
    EXPECT_EQ(instance.process.wait(patience), code) << cause;
    EXPECT_THAT(content(instance.log), ::testing::HasSubstr(cause));
  };
  command({"migrate", "--database-url", owner(), "--participant", "order"});
  expect_exit(1, "quadrille deploy");
  issue_certificates();
  sql("postgres", "SELECT pg_reload_conf()");
  expect_exit(1, "--tls-ca");
  sql("cardshop_order", "DELETE FROM quadrille.migrations");
  expect_exit(1, "lacks migration");
  sql("cardshop_order", "DROP SCHEMA quadrille CASCADE");
  expect_exit(1, "quadrille migrate");
  sql("postgres", "ALTER ROLE cardshop_order PASSWORD 'another'");
  expect_exit(2, "refuses the connection");
}

TEST_F(CardDeployment, CommandsNeedOnlyTheProject) {
  command({"migrate", "--database-url", owner()});
  command({"deploy"});
  for (const auto& name : services_) start(name);
  ASSERT_FALSE(HasFailure());
  place_card_order(httplib::Client("127.0.0.1", instances_.front().port), 0);
  command({"saga", "list", "--state", "COMPLETED"}, "order-0");
  command({"replay", "order-0"}, "OrderPlaced");
  command({"case", "export", "order-0", "-o", path_ / "order.qcase"});
  command({"conform"});
  command({"archive", "create", path_ / "all.qarc"});
  command({"replay", "order-0", "--archive", path_ / "all.qarc"}, "OrderPlaced");
  command({"can-deploy"}, "0 sagas in flight");
  command({"check"});
  command({"check", "--as", "payment"});
  command({"rebuild", "--who", "ann", "--why", "a test"});
  command({"recover", "--database-url", owner()});
  EXPECT_THAT(attempt({"retire", "order"}).output, ::testing::HasSubstr("stop its instances first"));
}

}  // namespace
}  // namespace quadrille
