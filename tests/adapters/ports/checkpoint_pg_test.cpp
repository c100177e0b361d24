// After a broker has lost its tail, a participant republishes what follows its last checkpoint.
#include "app/recovery/checkpoints.hpp"
#include "core/uuid.hpp"
#include "postgres/postgres_store.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

TEST(Postgres, EndsACheckpointBeforeTheFirstEventInTheOutbox) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  const auto record = [&](std::uint64_t version) {
    const auto transaction = store->begin();
    transaction->events().append(
        {{.id = new_uuid(), .type = "test.Happened", .stream = {"thing", "a"}, .version = version}});
    return transaction->commit().at(0).position;
  };
  const auto publish = [&](std::uint64_t position) {
    const auto transaction = store->begin();
    EXPECT_EQ(transaction->outbox().remove(std::span(&position, 1)).size(), 1U);
    transaction->commit();
  };
  const std::array positions{record(1), record(2), record(3)};
  publish(positions[0]);
  publish(positions[2]);
  EXPECT_EQ(recovery::published_position(*store), positions[1] - 1);
  publish(positions[1]);
  EXPECT_EQ(recovery::published_position(*store), positions[2]);
}

}  // namespace
}  // namespace quadrille
