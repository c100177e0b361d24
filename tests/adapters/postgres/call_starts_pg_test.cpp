// The starts of concurrent calls, which are committed in groups.
#include "adapters/postgres/own_tables.hpp"
#include "core/uuid.hpp"

#include <future>

namespace quadrille::postgres {
namespace {

using CallStarts = OwnTables;

TEST_F(CallStarts, EachCallerGetsItsOwnResultAndNoTransactionIsEmpty) {
  create(R"(
      CREATE TABLE fired (id bigint, level text);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF NEW.name = 'refused' THEN RAISE 'no room'; END IF;
        INSERT INTO public.fired VALUES (txid_current(), TG_LEVEL); RETURN NEW; END $$;
      CREATE TRIGGER a BEFORE INSERT ON quadrille.calls FOR EACH STATEMENT EXECUTE FUNCTION note();
      CREATE TRIGGER b BEFORE INSERT ON quadrille.calls FOR EACH ROW EXECUTE FUNCTION note())");
  const auto pooled = connect({.url = settings_.url, .pooling = Pooling::transaction});
  const auto kept = pooled->prepare_for_calls();
  EXPECT_NE(kept, nullptr);
  EXPECT_EQ(store_->prepare_for_calls(), nullptr);
  const auto concurrently = [](const std::function<std::string(const std::string& caller)>& work) {
    std::vector<std::future<std::string>> runs;
    for (const auto* caller : {"a", "b", "c", "d", "e", "f"})
      runs.push_back(std::async(std::launch::async, work, caller));
    std::set<std::string> results;
    for (auto& run : runs) results.insert(run.get());
    return results;
  };
  for (auto* store : {store_.get(), pooled.get()}) {
    const auto saga = new_uuid();
    const auto call = [&](const std::string& name, const std::string& caller) {
      return CallRecord{.saga_id = saga, .name = name, .identity = caller};
    };
    const auto failures = concurrently([&](const std::string& caller) {
      return FAILURE_IN(store->start_call({{.saga_id = caller, .name = "refused"}}));
    });
    EXPECT_THAT(failures, ::testing::Each(::testing::HasSubstr("no room")));
    const auto winners = concurrently([&](const std::string& caller) {
      auto first = call(caller + "1", caller);
      EXPECT_EQ(store->start_call({first}).name, first.name);
      first.answer = "paid";
      const Deadline timer{.id = new_uuid(), .step = "Resume", .saga_id = saga};
      const auto retry = pending_timer(timer, PendingKind::command, {});
      EXPECT_EQ(store->start_call({call(caller + "2", caller), false, {first}, retry}).name, caller + "2");
      return store->start_call({call("contested", caller)}).identity;
    });
    EXPECT_EQ(winners.size(), 1U);
    const auto transaction = store_->begin();
    const auto calls = transaction->calls().of_saga(saga, "", "");
    EXPECT_EQ(calls.size(), 13U);
    EXPECT_EQ(std::ranges::count(calls, std::optional<std::string>("paid"), &CallRecord::answer), 6);
    EXPECT_EQ(transaction->pending().list(timer_queue, {.saga_id = saga}, 99).size(), 6U);
  }
  EXPECT_EQ(
      value(*store_->begin(), "SELECT count(*) FROM fired WHERE id NOT IN (SELECT id FROM fired WHERE level = 'ROW')"),
      "0");
}

}  // namespace
}  // namespace quadrille::postgres
