// The current programs open and continue the data of format 1.
#include "compatibility/released_system.hpp"

#include <array>

namespace quadrille {
namespace {

const std::array<std::string, 4> participants{"order", "payment", "inventory", "shipping"};

TEST(ReleasedFiles, ArchiveIsIntactAndHasAllEvents) {
  output_of(tool({"archive", "verify", released(1, "shop.qarc")}));
  const auto summary = output_of(tool({"archive", "show", released(1, "shop.qarc")}));
  EXPECT_NE(summary.find("128"), std::string::npos) << summary;
}

TEST(ReleasedFiles, CaseOpensAndRerunsWithTheSameOutcomes) {
  const auto timeline = output_of(tool({"case", "show", released(1, "cancelled.case")}));
  EXPECT_NE(timeline.find("OrderRejected"), std::string::npos) << timeline;
  for (const std::string name : {"order", "payment"}) {
    const auto rerun = tool({"case", "run", released(1, "cancelled.case"), "--participant",
                             name + "=" + (binaries() / ("shop-" + name)).string()});
    EXPECT_EQ(rerun.exit_code, 0) << rerun.output;
  }
}

class ReleasedShop : public ReleasedSystem {
 protected:
  ReleasedShop() : ReleasedSystem(1) {
    for (const auto& name : participants) restore_participant(name);
    restore_jetstream();
  }

  std::string count_events(const std::string& database, const std::string& type) {
    return sql(database, "SELECT count(*) FROM quadrille.events WHERE type LIKE '%." + type + "'");
  }
};

TEST_F(ReleasedShop, MigratesAndCompletesTheFiveSagasInFlight) {
  ASSERT_EQ(count_events("order", "OrderConfirmed"), "14\n");
  for (const auto& name : participants) {
    const auto* events = "SELECT id, type, category, key, version, payload FROM quadrille.events ORDER BY position";
    const auto before = sql(name, events);
    migrate(name);
    EXPECT_EQ(sql(name, events), before) << name;
  }

  for (const auto& name : participants) start(name, {binaries() / ("shop-" + name)});
  const auto tracker = restore_and_start_tracker();

  // Two authorisations have failed before. Format 1 has no record of their calls, so the migration has parked them.
  ASSERT_TRUE(eventually([&] { return count_events("order", "OrderConfirmed") == "17\n"; })) << log();
  EXPECT_EQ(sql("payment", "SELECT step, state FROM quadrille.waiting"), "Authorize|4\nAuthorize|4\n");
  operate("payment", {"parked", "retry", "--all", "--reason", "without call records"});
  ASSERT_TRUE(eventually([&] { return count_events("order", "OrderConfirmed") == "19\n"; })) << log();
  EXPECT_EQ(count_events("order", "OrderRejected"), "4\n");
  EXPECT_EQ(count_events("payment", "PaymentCaptured"), "19\n");
  EXPECT_EQ(count_events("shipping", "ShipmentBooked"), "19\n");
  for (const auto& name : participants) EXPECT_EQ(sql(name, "SELECT count(*) FROM quadrille.holds"), "0\n") << name;

  EXPECT_TRUE(eventually([&] {
    return run({"sh", "-c", R"("$0" saga list --tracker "$1" --format json | grep -c '"state": "COMPLETED"')",
                binaries() / "quadrille", tracker})
               .output == "19\n";
  })) << log();
}

}  // namespace
}  // namespace quadrille
