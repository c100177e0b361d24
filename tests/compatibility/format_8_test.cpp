// The data and the program of format 8: every kind of pending message, timer, withdrawal and command retry in flight.
#include "compatibility/released_ledger.hpp"

#include <algorithm>
#include <atomic>

namespace quadrille {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr int printshop_events = 157;
constexpr const char* large_job = "9007199254740993";

std::vector<LedgerEntry> printshop_ledger() {
  const auto polls = [](int rounds) {
    std::string events;
    while (rounds-- > 0) events += " Deferred Woken";
    return events;
  };
  const std::string sold = "Sold Charged Picked HandedOver";
  const std::string voided = "Sold SoldOut Returned Voided";
  return {
      {"1 4", "Accepted Billed Paid Printed Completed" + polls(1)},
      {std::string("7 ") + large_job, "Accepted Billed Paid Printed Completed"},
      {"5", "Accepted Billed Paid Printed Completed" + polls(7)},
      {"6", "Accepted Billed Paid Abandoned Refunded Cancelled" + polls(9), "", "refunds"},
      {"2", "Accepted Billed Abandoned Refunded Cancelled"},
      {"3", "Accepted Billed Unpaid Cancelled"},
      {"done failing paused unknown cut disputed queued unread rejected", sold, "charge", "charges"},
      {"ahead checked turn gap", sold + " Pending", "charge payment", "charges"},
      {"capture", sold + " Pending", "charge payment", "charges captures"},
      {"first slow reminded stuck crashed", sold + " Pending Reminded", "charge reminder payment", "charges reminders"},
      {"owed unsure stubborn expired", voided + " Pending", "charge withdrawal", "charges withdrawals"},
      {"refused", voided + " Pending", "charge", "charges"},
      {"late", voided + " Pending ChargedLate LateChargeUndone", "charge withdrawal payment return",
       "charges withdrawals returns"},
      {"sold-out", voided + " Charged", "charge return", "charges returns"},
      {"held", voided + " Charged BagSold BagBooked", "charge return bag", "charges returns"},
      {"dropped", voided},
      {"bag-1 bag-2", "BagSold BagBooked", "bag"},
      {"tip-failed tip-unknown tip-cut tip-parked", "Tipped", "tip", "tips"},
      {"payout-1 payout-2", "PaidOut", "payout"},
      {"copied", "Asked Listed Priced Quoted"},
      {"item", "Asked Listed Listed Priced Priced Quoted"}};
}

TEST(ReleasedPrintshopFiles, ArchiveAndCaseOpen) {
  const auto archive = released(8, "printshop.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), printshop_events);
  EXPECT_THAT(output_of(tool({"replay", large_job, "--archive", archive})), HasSubstr("Billed"));
  EXPECT_THAT(output_of(tool({"case", "show", released(8, "printed.case")})), HasSubstr("refused"));
}

class ReleasedPrintshop : public ReleasedLedger {
 protected:
  /// The waits for a retry or a provider are over, and so is the hour of the sale `expired`.
  ReleasedPrintshop()
      : ReleasedLedger(8, {"desk", "till", "press", "kiosk", "cashier", "stock"}, printshop_ledger(),
                       "2027-01-05 03:09:48+00") {
    for (const auto& name : services_)
      sql(name, R"(
          UPDATE quadrille.waiting SET due_at = now() WHERE state = 1 AND waits_for <> 'saga';
          UPDATE quadrille.deadlines SET due_at = now() WHERE step = 'Wake' OR step ~ ':(withdraw|resume)'
            OR (step, key) IN (('Remind', 'reminded'), ('Remind', 'stuck'), ('Expire', 'expired')))");
    providers_.answer_with([this](const auto& request) { return answer_as_providers(request); });
  }

  /// Both polls are past 12 hops without their discount. The cashier keeps the limit under which its timers got stuck.
  void start_printshop(const std::filesystem::path& program) {
    const auto press = "127.0.0.1:" + std::to_string(embedded::free_port());
    start_with_settings(program, {"desk", "till", "kiosk", "cashier", "stock"},
                        {{"QUADRILLE_BANK_URL", providers_.url()},
                         {"QUADRILLE_PRESS_URL", providers_.url()},
                         {"QUADRILLE_CARDS_URL", providers_.url()},
                         {"QUADRILLE_BANK_KEY_FILE", signing_key_file()},
                         {"QUADRILLE_CARDS_KEY_FILE", signing_key_file()}},
                        {"--max-hops=12", "--cashier.max-attempts=2", "--press.metrics-listen=" + press});
    ASSERT_TRUE(becomes_ready("http://" + press));
  }

  void await_the_work_that_needs_no_input() {
    for (const auto& sale : words_in("failing paused unknown cut queued unread rejected turn gap capture"))
      ASSERT_TRUE(records("kiosk", sale, "HandedOver")) << sale;
    for (const auto& sale : words_in("slow reminded stuck")) ASSERT_TRUE(records("cashier", sale, "Reminded")) << sale;
    for (const auto& tip : words_in("tip-failed tip-unknown tip-cut"))
      ASSERT_TRUE(records("cashier", tip, "Tipped")) << tip;
    for (const auto& sale : words_in("sold-out expired dropped")) ASSERT_TRUE(records("kiosk", sale, "Voided")) << sale;
    ASSERT_TRUE(records("cashier", "late", "LateChargeUndone"));
    ASSERT_TRUE(records("desk", "5", "Completed"));
    ASSERT_TRUE(records("desk", "6", "Cancelled"));
    ASSERT_TRUE(eventually([&] {
      return sql("cashier", "SELECT key FROM cash_book WHERE what = 'withdrawal' ORDER BY 1") ==
             "expired\nlate\nowed\nstubborn\nunsure\n";
    }));
  }

  void expect_the_other_work_to_wait() {
    ASSERT_TRUE(eventually([&] { return put_off_inquiries_ >= 3; })) << "the payment of job 7 is not tried again";
    auto events = events_by_key();
    for (const auto& [key, types] : std::map<std::string, std::string>{{"7", "Accepted Billed"},
                                                                       {"held", "Sold SoldOut BagSold"},
                                                                       {"disputed", "Sold"},
                                                                       {"checked", "Sold Pending"},
                                                                       {"crashed", "Sold Pending"},
                                                                       {"bag-1", "BagSold"},
                                                                       {"bag-2", "BagSold"},
                                                                       {"tip-parked", ""},
                                                                       {"payout-2", ""},
                                                                       {"item", "Asked Listed Listed Priced"}})
      EXPECT_EQ(events[key], words_in(types)) << key;
    eventually([&] { return aggregates_of_listed_calls().size() == 4; });
    EXPECT_THAT(aggregates_of_listed_calls(), ElementsAre("disputed", "held", "refused", "tip-parked"));
  }

  void act_as_operator(const std::string& tracker) {
    auto stuck = parked_messages();
    for (const auto* name : {"held Charge", "ch_checked FinishCharge", "item Price", "side BookBag"})
      operate(stuck.at(name).participant, {"parked", "retry", "--message", stuck.at(name).id});
    std::ofstream(folder() / "payout.json") << R"({"id": "p2", "payout_id": "payout-2", "cents": 600})";
    operate("cashier",
            {"parked", "retry", "--message", stuck.at("payout-2 ").id, "--payload", folder() / "payout.json"});
    operate("till", {"parked", "discard", "--message", stuck.at("4 Confirm").id});
    operate("cashier", {"calls", "settle", "ee4a90de-2026-5548-aaed-6c27744bafd8", "--answer",
                        R"({"id": "ch_disputed", "status": "paid"})"});
    output_of(tool(
        {"saga", "retry", "crashed", "--why", "it is repaired", "--tracker", tracker, "--token-file", token_file()}));
    ASSERT_TRUE(records("cashier", "crashed", "Reminded"));
  }

  void act_as_providers_and_clients() {
    puts_off_job_7_ = false;
    for (const auto& sale : words_in("first slow reminded stuck crashed"))
      notify("cashier", "/cards", {{"id", "new " + sale}, {"charge", "ch_" + sale}, {"status", "paid"}});
    notify("cashier", "/cards", {{"id", "new refused"}, {"charge", "ch_refused"}, {"status", "failed"}});
    // The id is known, so the body does not count.
    notify("cashier", "/cards", {{"id", "paid-late"}, {"charge", "ch_done"}, {"status", "failed"}});
    notify("till", "/bank",
           {{"id", "new large"}, {"type", "paid"}, {"job_id", large_job}, {"receipt", "r-large"}, {"channel", "card"}});
    EXPECT_EQ(send("kiosk", "/sell", "sale-ahead", {{"sale_id", "ahead"}, {"shelf", "front"}}), 201);
    for (const auto& tip : words_in("tip-parked tip-failed tip-unknown tip-cut"))
      EXPECT_EQ(send("cashier", "/tip", tip, {{"sale_id", tip}, {"cents", 50}}), 201) << tip;
  }

  void expect_the_cash_book() {
    WordsByKey book;
    add_pairs(sql("cashier", "SELECT key || ' ' || what FROM cash_book"), book);
    EXPECT_EQ(book, ledger_column(&LedgerEntry::cash_book));
  }

 private:
  /// They accept everything, but the charge of `ahead` is pending, and job 6 is never printed.
  Mock::Reply answer_as_providers(const Mock::Request& request) {
    const auto body = nlohmann::json::parse(request.body.empty() ? "{}" : request.body);
    if (puts_off_job_7_ && body.value("receipt", "") == "r7") {
      ++put_off_inquiries_;
      return Mock::reply(429, "{}", "Retry-After: 1\r\n");
    }
    const auto sale = body.value("sale", "");
    std::string status = path_of(request) == "/jobs/6" ? "queued" : "printed";
    if (path_of(request) == "/charges") status = sale == "ahead" ? "pending" : "paid";
    const nlohmann::json answer{{"id", "ch_" + sale}, {"cents", 900}, {"status", status}, {"ask_again_ms", 200}};
    return Mock::reply(200, answer.dump());
  }

  std::atomic<bool> puts_off_job_7_ = true;
  std::atomic<int> put_off_inquiries_ = 0;
};

TEST_F(ReleasedPrintshop, MigratesWithoutChangingRows) {
  const auto rows =
      select_rows({{"applied", "consumer, category, key, version"},
                   {"arrivals", "join_id, slot, saga_id, trigger"},
                   {"attempts", "key, job, starts, blame, crashes"},
                   {"calls", "saga_id, name, step, request, answer, status, thrown, stage, first_sent_at"},
                   {"events", "id, type, category, key, version, saga_id, traceparent, recorded_at, payload"},
                   {"idempotency_keys", "scope, key, status, response"},
                   {"step_records", "saga_id, record"},
                   {"waiting WHERE consumer <> '/timers'",
                    "message_id, state, reason, due_at, payload, kind, saga_id, aggregate, waits_for, awaited"}});
  // A timer that has run becomes a pending message.
  const std::string timers =
      "SELECT id::text, split_part(replace(step, 'cancelled ', ''), ':', 1), key, saga_id FROM quadrille.deadlines "
      "UNION ALL SELECT message_id, step, aggregate, saga_id FROM quadrille.waiting WHERE consumer = '/timers' ORDER "
      "BY 1";
  for (const auto& name : services_) {
    const auto before = sql(name, rows) + sql(name, timers);
    ASSERT_NE(before, "");
    migrate_with_own_tables(name);
    EXPECT_EQ(sql(name, rows) + sql(name, timers), before) << name;
  }
}

TEST_F(ReleasedPrintshop, ProgramRerunsItsCasesAndEndsAllWorkInFlight) {
  const auto programs = released_programs();
  rerun_strictly({released(8, "printed.case")}, {"desk", "till", "press"}, programs / "printshop");
  rerun_strictly({released(8, "dropped.case")}, {"kiosk", "cashier", "stock"}, programs / "printshop");

  for (const auto& name : services_) migrate_with_own_tables(name);
  restore_jetstream();
  EXPECT_EQ(std::ssize(payloads("EVT", "evt.>")), printshop_events);
  create_the_stream_for_copies();
  const auto tracker = restore_and_start_tracker({"--token-file", token_file()});
  ASSERT_NO_FATAL_FAILURE(start_printshop(programs / "printshop")) << log();
  ASSERT_NO_FATAL_FAILURE(await_the_work_that_needs_no_input()) << log();
  ASSERT_NO_FATAL_FAILURE(expect_the_other_work_to_wait()) << log();
  ASSERT_NO_FATAL_FAILURE(act_as_operator(tracker)) << log();
  act_as_providers_and_clients();

  expect_the_events_and_nothing_pending();
  expect_the_cash_book();
  expect_the_calls({"captures capture", "charges cut", "charges paused", "charges unknown", "reminders reminded",
                    "returns late", "returns sold-out", "tips tip-cut", "tips tip-unknown", "withdrawals owed",
                    "withdrawals unsure"});
  expect_every_saga_to_have_ended(tracker, "Completed HandedOver Quoted", "Cancelled Voided");
  expect_the_copies_of_the_quotes();
  EXPECT_EQ(get_json("desk", "/completed/7").at("inks").size(), 5U) << "the stored row of the job has an array";
}

}  // namespace
}  // namespace quadrille
