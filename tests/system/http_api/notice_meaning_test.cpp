// A notice counts for what it says, also under a known id and without a saga.
#include "garage.hpp"
#include "runtime/control/acts.hpp"

#include <thread>

namespace hire {
namespace {

class NoticeMeaning : public LaterResults {
 protected:
  NoticeMeaning() {
    edge_.notice<Dispute>("/disputes", "NoteDispute", {.id = "charge_id", .verify = [](const auto&) { return true; }});
  }
  /// The provider repeats the payment's id for each of its statuses.
  void report(const std::string& id, const std::string& status) {
    const nlohmann::json data{{"charge_id", "ch_" + id}, {"status", status}};
    EXPECT_EQ(post("/bank", {{"id", "ch_" + id}, {"type", "single"}, {"data", data}}).status, 200);
  }
  void dispute(const std::string& reason) {
    EXPECT_EQ(post("/disputes", {{"charge_id", "ch_now"}, {"reason", reason}}).status, 200);
  }
  std::string notices() { return as_owner("SELECT count(*) FROM quadrille.waiting WHERE consumer = 'garage/notices'"); }
};

TEST_F(NoticeMeaning, ASuccessUnderTheIdOfAFailureIsRefundedOnce) {
  start(garage_);
  for (const auto* status : {"failed", "paid", "failed", "paid"}) report("early", status);
  EXPECT_EQ(notices(), "2");
  book("early");
  book("later");
  report("later", "failed");
  ASSERT_TRUE(records("later", "Dropped"));
  for (const auto* status : {"paid", "failed", "paid"}) report("later", status);
  for (const auto* id : {"early", "later"}) EXPECT_TRUE(records(id, "LateChargeUndone")) << id;
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(garage_.refunds, 2);
}

TEST_F(NoticeMeaning, OtherFieldsUnderAKnownIdAreParkedOnceIfTheStepHasNoReader) {
  as_owner("CREATE TABLE disputes (charge_id text, reason text); GRANT ALL ON disputes TO PUBLIC");
  const auto reasons = [this] { return as_owner("SELECT string_agg(reason, ' ' ORDER BY reason) FROM disputes"); };
  start(garage_);
  book("now", "Handed");
  for (const auto* reason : {"fraud", "fraud", "theft", "theft", "fraud"}) {
    dispute(reason);
    static_cast<void>(parked());
  }
  EXPECT_THAT(parked(), HasSubstr("its id has come before with other fields"));
  EXPECT_EQ(notices(), "1");
  EXPECT_EQ(reasons(), "fraud");

  quadrille::runtime::Acts acts(*store_, clock_, {"garage", "contract"}, {"operator", "it is another dispute"});
  ASSERT_TRUE(acts.retry(as_owner("SELECT message_id FROM quadrille.waiting WHERE consumer = 'garage/notices'")));
  ASSERT_TRUE(quadrille::eventually([&] { return notices() == "0"; }));
  dispute("theft");
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(reasons(), "fraud theft");

  dispute("error");
  ASSERT_NE(parked(), "");
  ASSERT_TRUE(acts.discard(as_owner("SELECT message_id FROM quadrille.waiting WHERE consumer = 'garage/notices'")));
  dispute("error");
  EXPECT_EQ(parked(), "");
}

TEST_F(NoticeMeaning, ConcurrentNoticesWithOneIdAreAllStored) {
  start(garage_);
  const auto send_all = [this](const char* status) {
    for (int n = 0; n < 20; ++n) {
      const auto id = std::to_string(n);
      const nlohmann::json body{{"id", id}, {"type", "single"}, {"data", {{"charge_id", id}, {"status", status}}}};
      EXPECT_EQ(send({.method = "POST", .path = "/bank", .body = body.dump()}).status, 200);
    }
  };
  {
    const std::jthread other(send_all, "paid");
    send_all("failed");
  }
  EXPECT_EQ(notices(), "40");
}

TEST_F(NoticeMeaning, AnIdThatAnOlderReleaseHasHandledStaysADuplicate) {
  start(garage_);
  book("1");
  const auto transaction = store_->begin();
  const quadrille::IdempotencyKeys::Name id{"FinishCharge", quadrille::runtime::webhook_key("/bank", "ch_1")};
  transaction->idempotency().put({{id, {"webhook", 200, ""}}}, std::chrono::hours(1));
  transaction->commit();
  report("1", "paid");
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'hire.Charged'"), "0");
}

TEST_F(NoticeMeaning, AWaitThatOpensWhileOrAfterTheReaderRunsGetsItsNotice) {
  std::atomic<bool> is_read = false;
  std::atomic<bool> is_booked = false;
  garage_.inquire = [&](quadrille::Reader& reader) -> std::string {
    if (reader.key() == "ch_broken") throw quadrille::Error(quadrille::Disposition::park, "no such payment");
    is_read = true;
    static_cast<void>(quadrille::eventually([&] { return is_booked.load(); }));
    return "paid";
  };
  start(garage_);
  notify("broken", "", "", "/brief");
  EXPECT_THAT(parked(), HasSubstr("no such payment"));
  notify("slow", "", "", "/brief");
  EXPECT_TRUE(quadrille::eventually([&] { return is_read.load(); }));
  for (const auto* id : {"slow", "broken"}) book(id);
  is_booked = true;
  for (const auto* id : {"slow", "broken"}) EXPECT_TRUE(records(id, "Handed")) << id;
  stop();
}

TEST_F(NoticeMeaning, AnUnclaimedOneIsParkedOnlyIfItBringsMoneyOrNeedsAnOperator) {
  start(garage_);
  for (const auto* status : {"failed", "processing", "paid", "returned"}) notify(status, status, "", "/brief");
  const auto reasons = parked();
  EXPECT_THAT(reasons, HasSubstr("ch_paid: no step takes this notice, because its wait has not opened in time"));
  EXPECT_THAT(reasons, HasSubstr("ch_returned: the money has come back"));
  EXPECT_EQ(notices(), "2");
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.events WHERE type LIKE 'hire.%'"), "0");
  book("paid");
  EXPECT_TRUE(records("paid", "Handed"));
}

TEST_F(NoticeMeaning, AFailureThatHasBegunACallKeepsNoChangesAfterTheWithdrawal) {
  std::atomic<bool> has_called = false;
  std::atomic<bool> is_withdrawn = false;
  const auto not_yet = [] { throw quadrille::RetryAfter(std::chrono::milliseconds(200), "busy"); };
  garage_.on_failure = [&](Step& step) {
    step.call("mail", [&](const std::string&) { has_called = true; }, {.keeps_keys = std::chrono::hours(6)});
    if (!is_withdrawn) not_yet();
    step.give("credit", 1);
  };
  garage_.withdraw = [&](Step& step) {
    if (!has_called) not_yet();
    step.give("credit", 1);
  };
  settings_.max_attempts = 1000;
  start(garage_);
  book("1");
  post("/cancel", {{"id", "1"}});
  ASSERT_TRUE(records("1", "Dropped"));
  notify("1", "failed");
  EXPECT_TRUE(quadrille::eventually([&] { return total("credit") == "1"; }));
  is_withdrawn = true;
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(total("credit"), "1");
  stop();
}

TEST_F(NoticeMeaning, AWithdrawalAndALaterFailureGiveACreditBackOnce) {
  std::atomic<bool> is_busy = true;
  garage_.on_failure = [](Step& step) { step.give("credit/" + step.key(), 1); };
  garage_.withdraw = [&](Step& step) {
    const auto withdraw = [&](const std::string&) {
      if (step.key() == "retried" && is_busy) throw quadrille::RetryAfter(std::chrono::milliseconds(200), "busy");
      if (step.key().starts_with("refused"))
        throw quadrille::Error(quadrille::Disposition::park, "it is being processed");
    };
    const bool calls_first = step.key() == "refused-first";
    if (!calls_first) garage_.on_failure(step);
    step.call("withdraw", withdraw, {.keeps_keys = std::chrono::hours(6)});
    if (calls_first) garage_.on_failure(step);
  };
  settings_.max_attempts = 1000;
  start(garage_);
  const std::vector<std::string> ids{"withdrawn", "retried", "refused", "refused-first"};
  for (const auto& id : ids) {
    book(id);
    post("/cancel", {{"id", id}});
    ASSERT_TRUE(records(id, "Dropped"));
    for (int copy = 0; copy < 2; ++copy) notify(id, "failed");
    ASSERT_EQ(parked(), "");
  }
  is_busy = false;
  EXPECT_THAT(listed(), ::testing::IsEmpty());
  for (const auto& id : ids) EXPECT_EQ(total("credit/" + id), "1") << id;
  stop();
}

}  // namespace
}  // namespace hire
