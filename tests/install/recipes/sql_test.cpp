// The table recipe, on the PostgreSQL server of the test kit.
#include "patterns/board.hpp"
#include "patterns/webshop/office_service.hpp"
#include "quadrille/sql_types.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/timestamp.pb.h>

namespace recipes {
namespace {

using quadrille::testing::Database;
using quadrille::testing::message;
using quadrille::testing::Scenario;

struct SalesTable : testing::Test {
  SalesTable() { std::filesystem::current_path(quadrille::root()); }
};

template <class Exception = std::runtime_error>
auto fails_with(const std::string& text) {
  return testing::ThrowsMessage<Exception>(testing::HasSubstr(text));
}

TEST_F(SalesTable, GetsOneRowPerCharge) {
  Database database("migrations/patterns/office");
  Scenario<OfficeService> scenario(database.store());
  scenario.when(message<PaymentCharged>("order_id: '1' cents: 300")).then();
  EXPECT_EQ(database.sql("SELECT cents FROM sales"), std::vector<quadrille::Step::Row>{{"300"}});
}

TEST_F(SalesTable, NeedsItsGrant) {
  Database database("migrations/patterns/office");
  database.sql("REVOKE INSERT ON sales FROM quadrille_service");
  Scenario<OfficeService> scenario(database.store());
  EXPECT_THAT([&] { scenario.when(message<PaymentCharged>("order_id: '1'")); }, fails_with("permission denied"));
}

TEST_F(SalesTable, EachDatabaseHasItsOwnRowsEventsAndResources) {
  for (int round = 0; round < 2; ++round) {
    Database database("migrations/patterns/office");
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

namespace board {
namespace {

using namespace quadrille::testing;

template <class Board>
void explore_board() {
  Database database(quadrille::root() / "migrations/patterns/board");
  const auto story = [&](Choreography& system) {
    system.add<steps::Orders>().add<steps::Warehouse>().add<Board>();
    system.tables("board", database.store());
    system.when(message<PlaceOrder>("order_id: '1' item: 'book'"));
  };
  const auto row_is_right = [](Choreography& system) {
    return system.sql("board", "SELECT FROM orders WHERE item = 'book' AND shipped").size() == 1;
  };
  explore_saga(story, {.invariant = row_is_right});
}

TEST(ReadModel, IsRightInAnyOrderUnlikeAPlainUpdate) {
  struct Plain : Board {
    void note_shipped(const Shipped& order, Step& step) override {
      step.query("UPDATE orders SET shipped = true WHERE id = $1", order.order_id());
    }
  };
  explore_board<Board>();
  EXPECT_THAT(explore_board<Plain>, recipes::fails_with("board gets Placed (1) after the events of other streams"));
}

TEST(ReadModel, TimestampsKeepTheirValueInEveryZone) {
  using google::protobuf::Timestamp;
  struct Clock : Board {
    void note_placed(const Placed&, Step& step) override {
      for (const auto* zone : {"UTC", "Asia/Kolkata", "America/St_Johns"})
        for (const auto* text : {"seconds: 1800000000 nanos: 120000", "seconds: -3000000001", "nanos: 500000000"}) {
          const auto time = message<Timestamp>(text);
          step.query("SELECT set_config('TimeZone', $1, true)", zone);
          const auto [read, seconds] =
              step.query<Timestamp, std::int64_t>("SELECT $1::timestamptz, floor(extract(epoch FROM $1::timestamptz))",
                                                  time)
                  .at(0);
          EXPECT_EQ(read.SerializeAsString(), time.SerializeAsString()) << zone << " " << text;
          EXPECT_EQ(seconds, time.seconds());
        }
    }
  };
  Database database(quadrille::root() / "migrations/patterns/board");
  Scenario<Clock>(database.store()).when(message<Placed>("order_id: '1'"));
}

TEST(SqlBytes, ReachAChoreographyAsTheyReachAService) {
  struct Binary : Board {
    void note_placed(const Placed& order, Step& step) override {
      step.execute("INSERT INTO orders (id, item) VALUES ($1, length($2::bytea))", order.order_id(),
                   std::string("\0\\x41", 5));
    }
  };
  Database database(quadrille::root() / "migrations/patterns/board");
  Choreography system;
  system.add<steps::Orders>().add<steps::Warehouse>().add<Binary>().tables("board", database.store());
  system.when(message<PlaceOrder>("order_id: '1' item: 'book'"));
  EXPECT_EQ(system.sql("board", "SELECT item FROM orders"), std::vector<quadrille::Step::Row>{{"5"}});
}

/// Runs `use` within a step on PostgreSQL.
void in_a_step(const std::function<void(quadrille::Step&)>& use) {
  struct User : Board {
    void note_placed(const Placed&, Step& step) override { function(step); }
    std::function<void(Step&)> function;
  };
  Database database(quadrille::root() / "migrations/patterns/board");
  Scenario<User> scenario(database.store());
  scenario.service().function = use;
  scenario.when(message<Placed>("order_id: '1'"));
}

template <class Value>
Value read_back(quadrille::Step& step, const std::string& type, const Value& value) {
  return std::get<0>(step.query<Value>("SELECT $1::" + type, value).at(0));
}

TEST(SqlArrays, KeepTheirElements) {
  in_a_step([](quadrille::Step& step) {
    const std::vector<std::optional<std::string>> texts{"", "NULL", std::nullopt, " a,b ", "{\"\\}", "ü\n", "{{"};
    EXPECT_EQ(read_back(step, "text[]", texts), texts);
    const std::vector<std::int64_t> numbers{INT64_MIN, 0, INT64_MAX};
    EXPECT_EQ(read_back(step, "bigint[]", numbers), numbers);
    EXPECT_EQ(read_back(step, "boolean[]", std::vector{true, false}), (std::vector{true, false}));
    EXPECT_EQ(read_back(step, "text[]", std::vector<std::string>()), std::vector<std::string>());
    EXPECT_EQ(step.query<std::vector<int>>("SELECT '[0:1]={4,5}'::int[]").at(0), std::tuple(std::vector{4, 5}));

    const auto file =
        message<google::protobuf::FileDescriptorProto>("dependency: ['a', 'b c'] weak_dependency: [1, 2]");
    EXPECT_THAT(read_back(step, "text[]", file.dependency()), testing::ElementsAre("a", "b c"));
    EXPECT_THAT(read_back(step, "int[]", file.weak_dependency()), testing::ElementsAre(1, 2));
    EXPECT_EQ(step.query("SELECT WHERE 'b c' = ANY($1)", file.dependency()).size(), 1U);
  });
}

TEST(SqlArrays, DoNotFitAColumnWithNullsOrTwoDimensions) {
  for (const std::string column :
       {"ARRAY['a', NULL]", "ARRAY[['a'], ['b']]", "'a'", "jsonb_build_object('a', 1)", "'{a,}'"})
    EXPECT_THAT(
        [&] { in_a_step([&](quadrille::Step& step) { step.query<std::vector<std::string>>("SELECT " + column); }); },
        recipes::fails_with("does not fit the requested C++ type"));
}

TEST(SqlBytes, KeepEveryByte) {
  in_a_step([](quadrille::Step& step) {
    google::protobuf::RepeatedPtrField<std::string> blobs;
    for (const auto& bytes : {std::string("\\x41"), std::string("a\\\\b"), std::string("\0\xff", 2), std::string()}) {
      EXPECT_EQ(std::get<0>(step.query<quadrille::Bytea>("SELECT $1::bytea", bytes).at(0)).bytes, bytes);
      EXPECT_EQ(read_back(step, "bytea", quadrille::Bytea{bytes}).bytes, bytes);
      EXPECT_EQ(step.query<std::size_t>("SELECT length($1::bytea)", std::optional(bytes)).at(0),
                std::tuple(bytes.size()));
      *blobs.Add() = bytes;
    }
    EXPECT_EQ(step.query<std::vector<int>>("SELECT array_agg(length(b)) FROM unnest($1::bytea[]) b", blobs).at(0),
              std::tuple(std::vector{4, 4, 2, 0}));
  });
}

TEST(SqlBytes, AreToldFromTextByTheTypeOfTheirParameter) {
  in_a_step([](quadrille::Step& step) {
    const std::string value = "\\x41";
    const auto rows = step.query<std::string, int, std::string>("SELECT $1::text, length($2::bytea), $3::jsonb ->> 0",
                                                                value, value, R"(["a\"b"])");
    EXPECT_EQ(rows.at(0), std::tuple(value, 4, "a\"b"));
    EXPECT_THAT([&] { step.query("SELECT $1::text", std::string("a\0b", 3)); }, recipes::fails_with("NUL byte"));
  });
}

TEST(SqlArrays, AreSplitAtTheDelimiterOfTheirType) {
  in_a_step([](quadrille::Step& step) {
    using Texts = std::vector<std::optional<std::string>>;
    const auto rows = step.query<Texts, Texts>("SELECT ARRAY[box '(1,1),(0,0)', NULL], ARRAY['(1', '1);(0', '0)']");
    EXPECT_EQ(rows.at(0), std::tuple(Texts{"(1,1),(0,0)", std::nullopt}, Texts{"(1", "1);(0", "0)"}));
  });
}

}  // namespace
}  // namespace board
