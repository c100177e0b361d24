// Rows of quadrille.waiting as releases up to 0.5.0 write and read them.
#include "core/sha256.hpp"
#include "postgres/postgres_store.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

class OlderPendingRows : public ::testing::Test {
 protected:
  /// Stores the message, and then writes its row again without the newer columns.
  WaitingMessage rewritten(WaitingMessage message, const std::string& queue = "till") {
    message.message_id = "m";
    transaction_->sql("DELETE FROM quadrille.waiting", {});
    transaction_->pending().put_waiting(queue, std::span(&message, 1));
    const std::string columns =
        "consumer, message_id, category, key, version, state, reason, attempts, due_at, subject, headers, payload, "
        "reason_class, step, stuck, left_type, left_category, left_key, left_version, item";
    transaction_->sql("WITH gone AS (DELETE FROM quadrille.waiting RETURNING *) INSERT INTO quadrille.waiting (" +
                          columns + ") SELECT " + columns + " FROM gone",
                      {});
    return transaction_->pending().look(queue, {}, 1).at(0);
  }

  support::TemporaryDatabase database_;
  std::unique_ptr<Store> store_ = postgres::connect({.url = database_.service_url()});
  std::unique_ptr<Transaction> transaction_ = store_->begin();
};

TEST_F(OlderPendingRows, KeepTheirKindAndSaga) {
  using enum PendingKind;
  for (const auto& [kind, name] :
       std::map<PendingKind, std::string>{{item, "f 7 a b|"},
                                          {aside, "waits " + sha256("sä ga") + " a b|"},
                                          {follower, "|after " + sha256("sä ga") + " a b"}}) {
    const auto row = rewritten({.stream = {"hall", "main"},
                                .left_type = "T",
                                .message = {.headers = {{"ce-sagaid", "s%C3%A4%20ga"}}},
                                .kind = kind,
                                .saga_id = "sä ga",
                                .aggregate = "a b",
                                .item = {"f", 7}});
    EXPECT_EQ(transaction_->sql("SELECT item || '|' || key FROM quadrille.waiting", {}).at(0).at(0), name);
    EXPECT_EQ(row.kind, kind);
    EXPECT_EQ(row.saga_id + "," + row.aggregate + "," + row.stream.key, "sä ga,a b,main");
    EXPECT_EQ(row.item.number, kind == item ? 7U : 0U);
  }
  EXPECT_EQ(rewritten({}, "till/notices").kind, notice);
  EXPECT_EQ(rewritten({}, "till/exports").kind, copy);
  EXPECT_TRUE(rewritten({.left_type = "T"}).is_kept());
  EXPECT_EQ(rewritten({.message = {"rates", {{"Quadrille-Import", "1"}, {"Quadrille-Import-Saga", "s"}}, ""}}).saga_id,
            "s");
  for (const auto* bytes : {"\xff", "%ff", "%00", ""})
    EXPECT_EQ(rewritten({.message = {.headers = {{"ce-sagaid", bytes}}}}).saga_id, "");
}

TEST_F(OlderPendingRows, TellWhatTheyWaitFor) {
  using enum WaitsFor;
  for (const auto& [reason, waits_for, awaited] : std::vector<std::tuple<std::string, WaitsFor, std::string>>{
           {"waits for provider bank: unknown: no answer", provider, "bank"},
           {"waits for 1s: the participant is catching up, and a later message may have cancelled this saga", catch_up,
            ""},
           {"waits for 30s: quota", time, ""},
           {"waits for step Charge, whose call k has an unknown result", call, ""},
           {"waits for a newer version of this participant, which has a step for T", newer_version, ""},
           {"waits for another version of this participant: x", other_version, ""},
           {"the process ended 5 times while step Charge ran", crash_fix, ""},
           {"version 3 of stream order-1 arrived before an earlier version", gap, ""},
           {"the call s:Charge of step Charge stands; run `quadrille calls settle`", retry, "s:Charge"}}) {
    const auto row = rewritten({.reason = reason, .attempts = 1, .reason_class = ReasonClass::overload});
    EXPECT_EQ(row.waits_for, waits_for) << reason;
    EXPECT_EQ(row.awaited, awaited);
  }
  transaction_->sql("UPDATE quadrille.waiting SET reason = 'waits for its saga'", {});
  auto row = transaction_->pending().look("till", {.waits_for = saga}, 1).at(0);
  row.reason = "the process ended well";
  transaction_->pending().put_waiting("till", std::span(&row, 1));
  EXPECT_EQ(transaction_->pending().look("till", {}, 1).at(0).waits_for, saga) << "today's reasons decide nothing";
}

}  // namespace
}  // namespace quadrille
