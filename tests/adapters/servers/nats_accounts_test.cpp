#include "adapters/servers/helpers.hpp"
#include "adapters/servers/operator_mode.hpp"
#include "adapters/servers/shop.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "support/program.hpp"
#include "support/temporary_database.hpp"

#include <fstream>

namespace quadrille::servers {
namespace {

/// `quadrille status` uses the registry, the JetStream API and request-reply.
void expect_healthy_status(const std::string& url, const Shop::Environment& environment) {
  Answer status;
  EXPECT_TRUE(eventually([&] {
    status = run({binaries() / "quadrille", "status", "--nats-url", url}, environment);
    return status.exit_code == 0 && status.output.find("payment") != std::string::npos;
  })) << status.output;
}

class LeafNode : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(eventually([&] { return at_leaf_.request({"$JS.hub.API.INFO", {}, ""}, 1s).has_value(); }));
  }
  void TearDown() override {
    EXPECT_THAT(at_leaf_.request({"$JS.API.STREAM.NAMES", {}, ""}, 60s).value_or(""), HasSubstr("\"total\":0"));
  }
  [[nodiscard]] Answer start_participant(const std::string& domain) const {
    const support::TemporaryDatabase database;
    return run({binaries() / "shop-shipping", "--nats-url", leaf_.url(), "--database-url", database.service_url()},
               {{"QUADRILLE_NATS_DOMAIN", domain}});
  }

  const embedded::TemporaryFolder folder_;
  const std::string link_ = "127.0.0.1:" + std::to_string(embedded::free_port());
  embedded::NatsServer hub_{{.folder = folder_.path() / "hub",
                             .name = "hub",
                             .extra_config = "leafnodes { listen: '" + link_ + "' }",
                             .domain = "hub"}};
  embedded::NatsServer leaf_{{.folder = folder_.path() / "leaf",
                              .name = "leaf",
                              .extra_config = "leafnodes { remotes: [{ url: 'nats://" + link_ + "' }] }",
                              .domain = "edge"}};
  const jetstream::ServerApi at_leaf_{{.url = leaf_.url(), .client_name = "tester"}};
};

TEST_F(LeafNode, ShopUsesTheStreamsOfTheHub) {
  dev::System::Options options;
  for (const auto* name : {"order", "payment", "shipping", "tracker"}) options.nats_through[name] = leaf_.port();
  options.nats_through["inventory"] = hub_.port();
  const Shop::Environment environment{{"QUADRILLE_NATS_DOMAIN", "hub"}};
  Shop shop(environment, options);
  shop.start();
  shop.expect_orders_finish();
  expect_healthy_status(leaf_.url(), environment);
}

TEST_F(LeafNode, ParticipantInTheWrongDomainStops) {
  ASSERT_EQ(tool({"deploy", "tests/contracts/shop", "--participant", "shipping", "--nats-url", hub_.url()}).exit_code,
            0);
  for (const auto* domain : {"", "edge"}) {
    const auto result = start_participant(domain);
    EXPECT_EQ(result.exit_code, 2);
    EXPECT_THAT(result.output, HasSubstr("domain 'edge' has no stream EVT, but another domain has"));
  }
  EXPECT_THAT(at_leaf_.request({"$JS.hub.API.STREAM.INFO.EVT", {}, ""}, 60s).value_or(""), HasSubstr("\"messages\":0"));
}

TEST_F(LeafNode, ParticipantOfTheHubCreatesNoStreamWhileTheHubIsDown) {
  hub_.stop();
  const auto configured = start_participant("hub");
  EXPECT_EQ(configured.exit_code, 1);
  EXPECT_THAT(configured.output, HasSubstr("check --nats-domain and the leaf node connection"));
}

TEST(NatsDomain, ParticipantCreatesTheStreamInTheDomainOfItsServer) {
  const embedded::TemporaryFolder folder;
  const embedded::NatsServer server({.folder = folder.path() / "nats", .domain = "hub"});
  const support::TemporaryDatabase database;
  const auto log = folder.path() / "log";
  embedded::ChildProcess shipping({.arguments = {binaries() / "shop-shipping", "--nats-url", server.url(),
                                                 "--database-url", database.service_url()},
                                   .output = log});
  ASSERT_TRUE(eventually([&] { return !shipping.running() || content(log).find(": ready") != std::string::npos; }));
  EXPECT_TRUE(shipping.running()) << content(log);
  EXPECT_THAT(content(log), HasSubstr("domain 'hub' has no stream EVT, so it is created here"));
  const jetstream::ServerApi api({.url = server.url(), .client_name = "tester"});
  EXPECT_THAT(api.request({"$JS.API.STREAM.NAMES", {}, ""}, 60s).value_or(""), HasSubstr("\"EVT\""));
}

void expect_shop_runs_on(const std::string& server_config, const Shop::Environment& environment) {
  const embedded::TemporaryFolder folder;
  const embedded::NatsServer server({.folder = folder.path(), .extra_config = server_config});
  dev::System::Options options;
  for (const auto* name : {"order", "payment", "inventory", "shipping", "tracker"})
    options.nats_through[name] = server.port();
  Shop shop(environment, options);
  shop.start();
  shop.expect_orders_finish();
  expect_healthy_status(server.url(), environment);
}

TEST(NatsAccounts, ShopRunsInOperatorMode) {
  const embedded::TemporaryFolder folder;
  const auto keys = make_operator_mode();
  std::ofstream(folder.path() / "user.creds") << keys.credentials;
  expect_shop_runs_on(keys.server_config, {{"QUADRILLE_NATS_CREDENTIALS", folder.path() / "user.creds"}});
}

TEST(NatsAccounts, ShopRunsWithAPasswordFileAndAnInboxPrefix) {
  const embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "password") << "p,%41 @\r\n";
  expect_shop_runs_on(
      "authorization { users: [{ user: shop, password: 'p,%41 @', permissions: { subscribe: ['replies.shop.>', "
      "'quadrille.>'] } }] }",
      {{"QUADRILLE_NATS_USER", "shop"},
       {"QUADRILLE_NATS_PASSWORD_FILE", folder.path() / "password"},
       {"QUADRILLE_NATS_INBOX_PREFIX", "replies.shop"}});
}

}  // namespace
}  // namespace quadrille::servers
