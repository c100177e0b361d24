// Notice routes together with `or_waits` and the saga option `cancel`.
#include "garage.hpp"

namespace hire {
namespace {

TEST_F(LaterResults, OrdinaryNoticesParkNothingAndChangeNothingTwice) {
  start(garage_);
  notify("now-early", "paid");
  book("now-early", "Handed");
  book("now", "Handed");
  notify("now", "paid");
  book("declined", "Dropped");
  notify("declined", "failed");
  book("later");
  for (const auto* status : {"processing", "paid", "paid", "processing"}) notify("later", status, "t2");
  EXPECT_TRUE(records("later", "Handed"));
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(stuck_events(), "0");
  EXPECT_EQ(as_owner("SELECT cents FROM orders WHERE id = 1"), "11");
  EXPECT_EQ(store_->begin()->quantities().find("takings").value_or(quadrille::Quantities::Quantity{}).total, 1);
  EXPECT_EQ(garage_.refunds, 0);
}

TEST_F(LaterResults, NoticeThatContradictsASuccessIsParked) {
  start(garage_);
  for (const auto* id : {"twice", "returned", "minor", "captured"}) {
    book(id);
    notify(id, "paid", "t1");
    ASSERT_TRUE(records(id, "Handed"));
  }
  book("now", "Handed");
  notify("twice", "paid", "t2");
  notify("returned", "failed", "t1");
  notify("now", "failed");
  notify("minor", "failed", "t1", "/minor");
  notify("captured", "authorized", "t1");
  notify("captured", "returned", "t1");
  book("open");
  notify("open", "failed", "disputed");

  const auto reasons = parked();
  const std::string untaken = ": no step takes this notice, because it reports ";
  EXPECT_THAT(reasons, HasSubstr("ch_twice" + untaken + "a payment that the recorded success does not name"));
  EXPECT_THAT(reasons, HasSubstr("ch_returned" + untaken + "the failure of a payment that has succeeded"));
  EXPECT_THAT(reasons, HasSubstr("ch_now" + untaken + "the failure of a payment that has succeeded"));
  EXPECT_THAT(reasons, HasSubstr("ch_captured: the money has come back"));
  EXPECT_THAT(reasons,
              HasSubstr("ch_open: step FinishCharge succeeds for a notice that read_charge has read as failed"));
  EXPECT_THAT(reasons, ::testing::Not(HasSubstr("ch_minor")));
  EXPECT_EQ(garage_.captures, 0);
}

TEST_F(LaterResults, DisputeAfterASuccessIsRecordedByAStepOfItsOwn) {
  as_owner("CREATE TABLE disputes (charge_id text PRIMARY KEY, reason text); GRANT ALL ON disputes TO PUBLIC");
  start(garage_);
  book("now", "Handed");
  const nlohmann::json dispute{{"charge_id", "ch_now"}, {"reason", "fraud"}};
  EXPECT_EQ(post("/bank", {{"type", "dispute"}, {"data", dispute}}).status, 200);
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(as_owner("SELECT reason FROM disputes WHERE charge_id = 'ch_now'"), "fraud");
}

TEST_F(LaterResults, SuccessAfterAnImmediateDeclineIsRefundedOnce) {
  start(garage_);
  book("declined", "Dropped");
  for (const auto* status : {"failed", "paid", "paid"}) notify("declined", status, "t1");
  EXPECT_EQ(parked(), "");
  EXPECT_TRUE(records("declined", "LateChargeUndone"));
  notify("declined", "paid", "t2");
  EXPECT_TRUE(reads("SELECT count(*) FROM quadrille.events WHERE type = 'hire.LateChargeUndone'", "2"));
  EXPECT_EQ(garage_.refunds, 2) << "one for each payment";
}

TEST_F(LaterResults, FailedWithdrawalHoldsUpNeitherTheEndNorTheRefund) {
  start(garage_);
  for (const auto* id : {"refused", "busy", "lost"}) {
    book(id);
    EXPECT_LT(post("/cancel", {{"id", id}}).status, 300);
    ASSERT_TRUE(records(id, "Dropped")) << id;
    notify(id, "paid");
    ASSERT_TRUE(records(id, "LateChargeUndone")) << id;
  }
  EXPECT_EQ(garage_.refunds, 3);
  EXPECT_THAT(listed(), ::testing::IsEmpty());
  EXPECT_EQ(stuck_events(), "0");
}

TEST_F(LaterResults, NoticeOutlastsKeepWhileAChargeIsOpen) {
  garage_.loses_charges = true;
  start(garage_);
  book("slow", "Booked");
  ASSERT_TRUE(reads("SELECT count(*) FROM quadrille.calls", "1"));
  notify("slow", "paid", "", "/brief");
  notify("foreign", "paid", "", "/brief");
  // Each of them has been tried after its `keep`.
  ASSERT_TRUE(
      reads("SELECT count(*) FROM quadrille.waiting WHERE consumer = 'garage/notices' AND due_at > first_failed_at + "
            "interval '1.2 s' AND due_at < now() + interval '10 s'",
            "2"));
  garage_.loses_charges = false;
  EXPECT_TRUE(records("slow", "Handed"));
  EXPECT_TRUE(reads("SELECT string_agg(key, ' ') FROM quadrille.waiting WHERE state = 4", "ch_foreign"));
}

TEST_F(LaterResults, TimerWaitsForANoticeThatADeadInstanceHasClaimed) {
  garage_.rejects_notices = true;
  start(garage_);
  book("1");
  notify("1", "paid");
  stop();
  as_owner(
      "UPDATE quadrille.waiting SET attempts = 0, due_at = now() + interval '3 s', waits_for = 'turn'; "
      "UPDATE quadrille.deadlines SET due_at = now()");
  garage_.rejects_notices = false;
  start(garage_);
  EXPECT_TRUE(records("1", "Charged"));
}

TEST_F(LaterResults, ASlowNoticeIsStoredAndKeepsItsPlace) {
  start(garage_);
  book("1");
  pqxx::connection rival(database_.owner_url());
  pqxx::work locking(rival);
  locking.exec("LOCK TABLE orders");
  notify("1", "paid");
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.waiting WHERE kind = 'notice' AND aggregate = '1'"), "1");
  as_owner("DELETE FROM quadrille.waiting");  // so only the first job can run it
  as_owner("UPDATE quadrille.deadlines SET due_at = now()");
  locking.commit();
  EXPECT_TRUE(records("1", "Charged"));
  EXPECT_EQ(as_owner("SELECT type FROM quadrille.events WHERE key = '1' AND version = 3"), "hire.Charged");
  EXPECT_EQ(parked(), "");
}

TEST_F(LaterResults, AnImmediateResultWakesAnEarlyNotice) {
  start(garage_);
  notify("declined", "paid");
  stop();
  as_owner("UPDATE quadrille.waiting SET due_at = now() + interval '1 hour'");
  start(garage_);
  book("declined", "LateChargeUndone");
}

TEST_F(LaterResults, NoticesOfOneKeyRunInTheOrderOfTheirArrival) {
  start(garage_);
  auto data = nlohmann::json::array();
  const std::vector<std::string> ids{"a", "b", "c", "d", "e", "f", "g", "h"};
  for (const auto& id : ids) {
    if (id < "e") book(id);
    for (const std::string status : {"paid", "failed"})
      data.push_back({{"id", id + status}, {"charge_id", "ch_" + id}, {"status", status}});
  }
  EXPECT_EQ(post("/bank", {{"type", "batch"}, {"data", data}}).status, 200);
  for (const auto& id : ids)
    if (id >= "e") book(id);
  EXPECT_THAT(parked(), HasSubstr("the failure of a payment that has succeeded"));
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'hire.Charged'"), "8");
}

TEST_F(LaterResults, RetryingNoticeIsNotOvertakenAndAParkedOneIs) {
  settings_.max_attempts = 3;
  start(garage_);
  book("1");
  notify("1", "unreadable");
  notify("1", "paid");
  ASSERT_TRUE(records("1", "Charged"));
  EXPECT_EQ(as_owner("SELECT state FROM quadrille.waiting WHERE reason = 'not now'"), "4");
}

TEST_F(LaterResults, ArrayRouteIgnoresTheOtherTypesAtItsAddress) {
  start(garage_);
  const nlohmann::json object{{"x", 1}};
  EXPECT_THAT(post("/bank", {{"type", "customer.created"}, {"data", object}}).body, HasSubstr("ignored"));
  EXPECT_THAT(post("/bank", {{"type", "batch"}, {"data", object}}).body, HasSubstr("the member data is not an array"));
}

TEST_F(LaterResults, CancelRouteIsNotClosedByTheCallersNameAlone) {
  settings_.http_caller = "X-User";
  edge_.caller_field<BookCar>("account");
  edge_.caller_field<CancelHire>("id");
  EXPECT_THAT([&] { start(garage_); },
              ::testing::ThrowsMessage<quadrille::Error>(HasSubstr(R"(edge.open_to_all("/cancel"))")));
}

TEST_F(LaterResults, CancelRouteTellsNothingAboutTheHireOfAnotherCaller) {
  settings_.http_caller = "X-User";
  edge_.caller_field<BookCar>("account");
  edge_.access<Garage::Folded>(
      [](const std::string& caller, const Garage::State& hire) { return caller == hire.last<Booked>().account(); });
  start(garage_);
  const auto as_bob = [&](const std::string& id) {
    const auto response = post("/cancel", {{"id", id}}, "bob");
    return std::tuple(response.status, response.body, response.get_header_value("Retry-After"));
  };
  const auto absent = as_bob("1");
  const auto absent_too = as_bob("now");
  EXPECT_EQ(std::get<0>(absent), 404);
  book("1");
  EXPECT_EQ(as_bob("1"), absent);
  EXPECT_LT(post("/cancel", {{"id", "1"}}).status, 300);
  ASSERT_TRUE(records("1", "Dropped"));
  EXPECT_EQ(post("/cancel", {{"id", "1"}}).status, 200);
  EXPECT_EQ(as_bob("1"), absent);
  book("now", "Handed");
  EXPECT_EQ(post("/cancel", {{"id", "now"}}).status, 410);
  EXPECT_EQ(as_bob("now"), absent_too);
}

TEST_F(LaterResults, RecoveryRestoresTheReferenceOfAnImmediateResult) {
  start(garage_);
  book("now", "Handed");
  book("declined", "Dropped");
  as_owner("DELETE FROM quadrille.correlations");
  const auto transaction = store_->begin();
  const quadrille::runtime::Part part(garage_);
  for (const std::string id : {"now", "declined"}) {
    const auto stream = part.stream_of(id);
    const auto events = transaction->events().load(std::span(&stream, 1)).at(stream);
    const auto result =
        std::ranges::find(events, id == "now" ? "hire.Charged" : "hire.Declined", &quadrille::Event::type);
    quadrille::recover::restore_saga_rows(part.model(), part.declared(), *part.step("Charge").declared,
                                          std::vector{&*result}, *transaction);
    EXPECT_EQ(transaction->sagas().correlated_key("charge_id", "ch_" + id), id);
  }
}

TEST_F(LaterResults, StepThatRunsAgainAfterItsCallGoesBeforeTheBacklog) {
  constexpr int backlog = 100;
  settings_.step_limits["Charge"].rate = 1;
  std::atomic<int> runs = 0;
  std::atomic<bool> has_backlog = false;
  garage_.paid = [&](Charged charged, Step& step) {
    ++runs;
    EXPECT_TRUE(quadrille::eventually([&] { return has_backlog.load(); }));
    try {
      step.query("INSERT INTO orders VALUES (1, 'ada', 0)");
    } catch (const quadrille::SqlError&) {
      charged.set_account("known");
    }
    step.query("SELECT FROM orders");  // the first run has not begun as serializable
    return charged;
  };
  start(garage_);
  book("now", "Booked");
  EXPECT_TRUE(quadrille::eventually([&] { return runs > 0; }));
  for (int i = 0; i < backlog; ++i) post("/hires", {{"id", std::to_string(i)}});
  EXPECT_TRUE(reads("SELECT count(*) > 5 FROM quadrille.waiting", "t"));
  has_backlog = true;
  EXPECT_TRUE(records("now", "Charged"));
  stop();
  EXPECT_GT(runs, 1);
  EXPECT_LT(std::stoi(as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'hire.Pending' AND position < "
                               "(SELECT position FROM quadrille.events WHERE type = 'hire.Charged')")),
            backlog - 10);
}

}  // namespace
}  // namespace hire
