// The table recipe, on the PostgreSQL server of the test kit.
#include "patterns/webshop/office_service.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/message.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>

namespace recipes {
namespace {

using quadrille::testing::Database;
using quadrille::testing::message;
using quadrille::testing::Scenario;

struct SalesTable : testing::Test {
  SalesTable() { std::filesystem::current_path(quadrille::root() / "services/patterns/webshop"); }
};

template <class Exception = std::runtime_error>
auto fails_with(const std::string& text) {
  return testing::ThrowsMessage<Exception>(testing::HasSubstr(text));
}

TEST_F(SalesTable, GetsOneRowPerCharge) {
  Database database("migrations/office");
  Scenario<OfficeService> scenario(database.store());
  scenario.when(message<PaymentCharged>("order_id: '1' cents: 300")).then();
  EXPECT_EQ(database.sql("SELECT cents FROM sales"), std::vector<Step::Row>{{"300"}});
}

TEST_F(SalesTable, NeedsItsGrant) {
  Database database("migrations/office");
  database.sql("REVOKE INSERT ON sales FROM quadrille_service");
  Scenario<OfficeService> scenario(database.store());
  EXPECT_THAT([&] { scenario.when(message<PaymentCharged>("order_id: '1'")); }, fails_with("permission denied"));
}

TEST_F(SalesTable, EachDatabaseHasItsOwnRowsEventsAndResources) {
  for (int round = 0; round < 2; ++round) {
    Database database("migrations/office");
    database.sql("INSERT INTO sales VALUES ('1', 1)");
    Scenario<OfficeService> scenario(database.store());
    scenario.resource("stamps", 3)
        .given(message<MailSent>("order_id: '1'"))
        .when(message<OrderPlaced>("order_id: '1'"))
        .then();
    EXPECT_EQ(scenario.free("stamps"), 3);
    EXPECT_TRUE(scenario.armed().empty());
  }
}

TEST(TestKit, NamesAMissingFolderAndInvalidText) {
  EXPECT_THAT([] { const Database database("missing"); }, fails_with("missing does not exist"));
  EXPECT_THAT([] { return message<MailSent>("colour: 1"); }, fails_with<std::invalid_argument>("office.v1.MailSent"));
}

}  // namespace
}  // namespace recipes
