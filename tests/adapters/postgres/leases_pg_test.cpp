// Leases while transactions last for long: nobody waits for anybody.
#include "local_servers/embedded/probe.hpp"
#include "postgres/postgres_store.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

namespace quadrille {
namespace {

using std::chrono::milliseconds;

class LeasesInUse : public ::testing::Test {
 protected:
  std::vector<Lease> acquire(const char* owner, milliseconds time_to_live) {
    const auto transaction = store_->begin();
    auto leases = transaction->leases().acquire(names_, owner, time_to_live);
    transaction->commit();
    return leases;
  }

  const support::TemporaryDatabase database_;
  // A statement that waits for a lock fails here.
  const std::unique_ptr<Store> store_ =
      postgres::connect({.url = database_.service_url(),
                         .application_name = "leases",
                         .statement_timeout = milliseconds(4000) * embedded::slowness});
  const std::vector<std::string> names_{"lane-1", "relay"};
};

TEST_F(LeasesInUse, AreRenewedAndKeepNoOtherInstanceWaiting) {
  const auto leases = acquire("one", milliseconds(1));
  ASSERT_EQ(leases.size(), 2U);
  {
    const auto slow_batch = store_->begin();
    ASSERT_TRUE(slow_batch->leases().verify(leases, "one"));
    EXPECT_TRUE(acquire("two", milliseconds(1)).empty()) << "run out, and in use";
    EXPECT_EQ(acquire("one", milliseconds(1)).size(), 2U);
    EXPECT_EQ(store_->remove_published({}, leases[1], "one"), std::vector<std::uint64_t>{});
    slow_batch->commit();
  }
  std::vector<Lease> taken;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (taken.empty() && std::chrono::steady_clock::now() < end) taken = acquire("two", std::chrono::hours(1));
  ASSERT_EQ(taken.size(), 2U);
  EXPECT_EQ(taken[0].epoch, leases[0].epoch + 1);
  const auto late = store_->begin();
  EXPECT_FALSE(late->leases().verify(leases, "one"));
  EXPECT_FALSE(late->leases().verify(leases, "two")) << "of an earlier epoch";
}

TEST_F(LeasesInUse, AreNotGivenBackAndThisDoesNotWaitForLong) {
  const auto leases = acquire("one", std::chrono::hours(1));
  const auto slow_batch = store_->begin();
  ASSERT_TRUE(slow_batch->leases().verify(leases, "one"));
  const auto transaction = store_->begin();
  EXPECT_THROW(transaction->leases().give_back(names_, "one"), Error);
}

}  // namespace
}  // namespace quadrille
