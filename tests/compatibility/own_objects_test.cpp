// Users' views and other objects on the framework's tables survive the migrations that change column types.
#include "compatibility/released_system.hpp"

namespace quadrille {
namespace {

using ::testing::HasSubstr;

class ReleasedDatabase : public ReleasedSystem {
 protected:
  ReleasedDatabase() : ReleasedSystem(1) {
    restore_participant("order");
    sql("order", content(root() / "tests/compatibility/own_objects.sql"));
  }

  /// Definitions, owners, grants, options and comments, and the rows of the views.
  std::string own_objects() {
    return output_of(run({"bash", "-o", "pipefail", "-c",
                          R"(pg_dump --schema-only -n reports -d "$0" | grep -vE '^\\(un)?restrict ' &&
                             pg_dump --schema-only -t quadrille.events -d "$0" | grep -E 'on_order|no tests')",
                          owner_url("order")})) +
           sql("order",
               "SELECT * FROM reports.all_lengths() ORDER BY key COLLATE \"C\"; TABLE reports.top; TABLE "
               "reports.untouched;"
               "SELECT count(*) FROM reports.timers;"
               "SELECT relispopulated FROM pg_class WHERE oid = 'reports.unfilled'::regclass");
  }
};

TEST_F(ReleasedDatabase, MigrationKeepsViewsAndAllThatBelongsToThem) {
  const auto before = own_objects();
  ASSERT_THAT(before, HasSubstr("|Ana lyst\n")) << "a refresh runs as the owner";
  const auto output = migrate("order");
  EXPECT_THAT(output, HasSubstr("recreated view reports.timers\n"));
  EXPECT_THAT(output, HasSubstr("refreshed materialized view reports.lengths\n"));
  EXPECT_EQ(own_objects(), before);
}

TEST_F(ReleasedDatabase, MigrationDropsNothingThatItCannotRecreate) {
  sql("order", "CREATE TABLE reports.kept AS SELECT l FROM reports.lengths l");
  const auto before = own_objects();
  const auto refused = tool({"migrate", "--database-url", owner_url("order")});
  EXPECT_NE(refused.exit_code, 0);
  EXPECT_THAT(refused.output, HasSubstr("has to recreate materialized view reports.lengths"));
  EXPECT_THAT(refused.output, HasSubstr("reports.kept"));
  EXPECT_EQ(own_objects(), before);
}

}  // namespace
}  // namespace quadrille
