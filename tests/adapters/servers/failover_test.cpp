#include "adapters/servers/helpers.hpp"
#include "adapters/servers/shop.hpp"
#include "load/audit.hpp"
#include "migrate/migrate.hpp"
#include "postgres/postgres_store.hpp"
#include "support/places.hpp"
#include "support/tcp_link.hpp"

#include <array>
#include <csignal>

namespace quadrille::servers {
namespace {

void write_to(Store& store) {
  const auto transaction = store.begin();
  transaction->sql("DELETE FROM quadrille.leases", {});
  transaction->commit();
}

class Standby : public ::testing::Test {
 protected:
  Standby() {
    migrate::apply(url_, migrate::find(migrate::default_folder(), ""), false);
    standby_ = primary_.follow(folder_.path() / "standby");
  }

  embedded::TemporaryFolder folder_;
  embedded::PostgresServer primary_{{.folder = folder_.path() / "primary"}};
  const std::string url_ = primary_.conninfo("postgres");
  std::unique_ptr<embedded::PostgresServer> standby_;
};

TEST_F(Standby, RefusedWriteDiscardsAllPooledConnections) {
  support::TcpLink name;
  name.lead_to(standby_->port());
  const auto store = postgres::connect({.url = url_ + " port=" + std::to_string(name.port())});
  EXPECT_EQ(error_of([&] { write_to(*store); }).disposition(), Disposition::retry);
  {
    const std::array fill_the_pool{store->begin(), store->begin(), store->begin()};
  }
  name.lead_to(primary_.port());
  EXPECT_NO_THROW(write_to(*store));
  for (const auto& transaction : std::array{store->begin(), store->begin(), store->begin()})
    EXPECT_EQ(transaction->sql("SELECT pg_is_in_recovery()", {}).at(0).at(0), "f");
}

TEST_F(Standby, MultiHostUrlFollowsThePrimary) {
  const auto both = url_ + " host=127.0.0.1,127.0.0.1 port=" + std::to_string(standby_->port()) + "," +
                    std::to_string(primary_.port());
  EXPECT_NO_THROW(migrate::make_login_role(both, "reader", "secret"));
  const auto store = postgres::connect({.url = both});
  EXPECT_NO_THROW(write_to(*store));
  primary_.stop();
  EXPECT_EQ(error_of([&] { write_to(*store); }).disposition(), Disposition::retry);
  standby_->promote();
  EXPECT_NO_THROW(write_to(*store));
}

TEST(Failover, ShopResumesOnThePromotedStandbyAndParksNothing) {
  const embedded::TemporaryFolder folder;
  support::TcpLink name;
  dev::System::Options options{.log_tailing = true};
  for (const auto* each : {"order", "payment", "inventory", "shipping", "tracker"})
    options.postgres_through[each] = name.port();
  Shop shop({}, options);
  auto& system = shop.system();
  auto standby = system.postgres().follow(folder.path() / "standby");
  name.lead_to(system.postgres().port());
  shop.start();
  shop.expect_orders_finish();
  system.process("shipping").stop();
  name.lead_to(standby->port());
  system.postgres().stop();
  ASSERT_TRUE(eventually([&] { return content(system.log("order")).find("read-only") != std::string::npos; }));
  standby->promote();
  system.replace_postgres(std::move(standby));
  system.start("shipping");  // its slot stayed on the old primary
  system.await_all_ready();
  shop.expect_orders_finish();
  EXPECT_TRUE(eventually([&] { return shop::tails_the_log(system, "shipping"); }));
}

TEST(Failover, FrozenInstanceLosesItsTransactionAfterTheLeaseTime) {
  Shop shop(Shop::Environment{{"QUADRILLE_LEASE_TIME", "3s"}});
  auto& system = shop.system();
  const auto url = system.owner_url("payment");
  // The trigger holds a lease renewal inside its transaction, and shows the timeout that is in effect there.
  sql(url,
      "CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM set_config('application_name', "
      "current_setting('idle_in_transaction_session_timeout'), true); PERFORM pg_advisory_xact_lock_shared(1); "
      "RETURN NULL; END $$; CREATE TRIGGER hold AFTER UPDATE ON quadrille.leases EXECUTE FUNCTION hold()");
  shop.start();
  {
    const auto store = postgres::connect({.url = url});
    const auto blocker = store->begin();
    blocker->sql("SELECT pg_advisory_xact_lock(1)", {});
    std::string timeout;
    ASSERT_TRUE(eventually([&] {
      timeout = sql(url,
                    "SELECT application_name FROM pg_stat_activity WHERE wait_event = 'advisory' AND application_name "
                    "<> 'payment'");
      return !timeout.empty();
    }));
    ASSERT_EQ(timeout, "3s");
    system.process("payment").signal(SIGSTOP);
  }
  system.start("payment", 1);
  EXPECT_TRUE(eventually([&] {
    return sql(url,
               "SELECT bool_and(starts_with(owner, 'payment-1')) FROM quadrille.leases WHERE NOT starts_with(name, "
               "'instance/')") == "t";
  }));
  system.process("payment").signal(SIGCONT);
  shop.expect_orders_finish();
}

}  // namespace
}  // namespace quadrille::servers
