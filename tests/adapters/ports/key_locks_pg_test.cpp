// Transactions overlap only on PostgreSQL, so the store in memory has no such tests.
#include "ports/pipeline.hpp"
#include "postgres/postgres_store.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

TEST(Postgres, ReportsALockedKeyInsteadOfWaitingForIt) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  using Keys = std::vector<std::string>;
  const auto first = store->begin();
  EXPECT_TRUE(first->key_locks().lock(Keys{"a"}).busy.empty());
  EXPECT_EQ(store->begin()->key_locks().lock(Keys{"a", "b"}).busy, std::set<std::string>{"a"});
  first->commit();
  EXPECT_TRUE(store->begin()->key_locks().lock(Keys{"a", "b"}).busy.empty());
}

TEST(Postgres, StopsAPipelineUnlessItsKeysAreAsAssumed) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  const auto begin = [&](const std::vector<std::string>& keys, const std::string& job = {},
                         const std::string& owner = "me") {
    auto transaction = store->begin();
    std::map<std::string, KeyLocks::Attempt> attempts;
    if (!job.empty()) attempts[keys.back()] = {keys.back(), job, owner, 1};
    dynamic_cast<Pipeline&>(*transaction).assume_locked(keys, attempts);
    static_cast<void>(transaction->start_batch({}));
    return transaction;
  };
  const auto first = begin({"a"});
  EXPECT_THROW(begin({"a", "b"}), WrongAssumption);
  first->key_locks().begin(std::vector<KeyLocks::Attempt>{{"a", "job", "me", 1}, {"reserved", "job", "me", 0}});
  first->commit();
  EXPECT_NO_THROW(begin({"b", "a", "a"}, "job"));
  EXPECT_THROW(begin({"a"}), WrongAssumption);
  EXPECT_THROW(begin({"a"}, "other job"), WrongAssumption);
  EXPECT_THROW(begin({"a"}, "job", "other owner"), WrongAssumption);
  EXPECT_THROW(begin({"a", "b"}, "job"), WrongAssumption);
  EXPECT_THROW(begin({"b"}, "job"), WrongAssumption);
  EXPECT_THROW(begin({"reserved"}, "job"), WrongAssumption);
}

TEST(Postgres, FailsTheCommitOfAnAttemptThatWasTakenOver) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  const auto commit = [&](auto change, const std::string& owner) {
    const auto transaction = store->begin();
    std::invoke(change, transaction->key_locks(), std::vector<KeyLocks::Attempt>{{"a", "job", owner, 1}});
    transaction->commit();
  };
  commit(&KeyLocks::begin, "me");
  commit(&KeyLocks::begin, "other");
  EXPECT_THROW(commit(&KeyLocks::end_or_fail, "me"), Error);
  EXPECT_NO_THROW(commit(&KeyLocks::end_or_fail, "other"));
}

TEST(Postgres, BlamesTheOnlyJobOfAProcessThatHasEnded) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  const auto transaction = store->begin();
  auto& locks = transaction->key_locks();
  EXPECT_EQ(
      transaction->leases().acquire(std::vector<std::string>{"instance/alive"}, "alive", std::chrono::hours(1)).size(),
      1U);
  const std::vector<KeyLocks::Attempt> attempts{{"a", "one", "single", 1},      {"b", "one", "single", 2},
                                                {"c", "reserved", "single", 0}, {"d", "one", "double", 1},
                                                {"e", "two", "double", 1},      {"f", "one", "alive", 1}};
  locks.begin(attempts);
  const auto blames = [&] {
    std::string all;  // unknown, own, another job's or shared
    for (const auto& [key, attempt] : locks.lock(std::vector<std::string>{"a", "b", "c", "d", "e", "f"}).attempts)
      all += std::string_view("-!as").at(static_cast<std::size_t>(attempt.blame));
    return all;
  };
  EXPECT_EQ(blames(), "!!----");
  locks.share_blame("double");
  locks.end(std::span(attempts).subspan(4, 1));
  EXPECT_EQ(blames(), "!!-s-");
  locks.blame("single", "reserved");
  locks.share_blame("single");
  EXPECT_EQ(blames(), "aa!s-");
}

}  // namespace
}  // namespace quadrille
