// The data and the program of format 9: work in outboxes, in the stream, unacknowledged, behind a gap, pending and
// paused.
#include "compatibility/released_ledger.hpp"

#include <algorithm>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

constexpr int bookshop_events = 184;
constexpr const char* emblem = "XHg0MQD/";  // the bytes 5c 78 34 31 00 ff

std::vector<LedgerEntry> bookshop_ledger() {
  const std::string sold = "Sold Charged Picked HandedOver";
  const std::string voided = "Sold SoldOut Returned Voided";
  const std::string billed = "Ordered Reserved Billed";
  return {
      {"done by-hand unacked unread unsent unknown failing busy cut", sold, "charge", "charges"},
      {"paid postponed ahead checked gap unacked-wait unsent-wait", sold + " Pending", "charge payment", "charges"},
      {"capture", sold + " Pending", "charge payment", "charges captures"},
      {"first slow reminded stuck crashed", sold + " Pending Reminded", "charge reminder payment", "charges reminders"},
      {"owed unsure stubborn expired", voided + " Pending", "charge withdrawal", "charges withdrawals"},
      {"empty", voided + " Charged", "charge return", "charges returns"},
      {"held", voided + " Charged BagSold BagBooked", "charge return bag", "charges returns"},
      {"bag-1 bag-2 bag-unacked bag-lost bag-early bag-resent", "BagSold BagBooked", "bag"},
      {"tip-done tip-failed tip-unknown tip-cut", "Tipped", "tip", "tips"},
      {"payout-1 payout-2 payout-unacked payout-unread payout-unsent", "PaidOut", "payout"},
      {"copied", "Asked Listed Priced Quoted"},
      {"item", "Asked Listed Listed Listed Priced Priced Unpriced Quoted"},
      {"gilded open asked doubtful paused-1 paused-2 unacked-book unread-book new-gilded", billed + " Paid Bound",
       "invoice payment", "invoices"},
      {"bound dun-due", billed + " Dunned Paid Bound", "invoice letter payment", "invoices letters"},
      {"dunned", billed + " Dunned Dunned Paid Bound", "invoice letter letter payment", "invoices letters letters"},
      {"undone undoing late", billed + " Unpaid Restocked Dropped PaidLate LateBillUndone",
       "invoice withdrawal payment refund", "invoices cancel refunds"},
      {"lacking reused new-lacking new-reused no-glue", "Ordered Refused Dropped"}};
}

TEST(ReleasedBookshopFiles, ArchiveAndCaseOpen) {
  const auto archive = released(9, "bookshop.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), bookshop_events);
  EXPECT_THAT(output_of(tool({"replay", "undone", "--archive", archive})), HasSubstr("LateBillUndone"));
  EXPECT_THAT(output_of(tool({"case", "show", released(9, "reused.case")})), HasSubstr("INSERT INTO coupon_tries"));
}

class ReleasedBookshop : public ReleasedLedger {
 protected:
  /// The sample is 40 minutes old. Each retry is then due, and so are the timers of `expired`, `slow` and `dunned`.
  ReleasedBookshop()
      : ReleasedLedger(9, {"kiosk", "cashier", "stock", "workshop", "accounts"}, bookshop_ledger(),
                       "2027-01-09 19:39:27+00") {
    providers_.answer_with(answer_as_providers);
  }

  /// Builds the released project against an installation of this build. Returns the folder of its programs.
  [[nodiscard]] std::filesystem::path build_program() const {
    const auto prefix = folder() / "prefix";
    const auto build = folder() / "build";
    output_of(run({"cmake", "--install", build_folder(), "--prefix", prefix}));
    output_of(run({"cmake", "-S", released(9, "program"), "-B", build, "-G", "Ninja", "--install-prefix", prefix},
                  project_toolchain()));
    for (const auto* target : {"bookshop_contracts", "bookshop", "bookshop_test"})
      output_of(run({"ninja", "-C", build, "-j1", target}));
    return build;
  }

  void start_bookshop(const std::filesystem::path& program) {
    start_with_settings(program, services_,
                        {{"QUADRILLE_BANK_URL", providers_.url()},
                         {"QUADRILLE_CARDS_URL", providers_.url()},
                         {"QUADRILLE_BANK_KEY_FILE", signing_key_file()},
                         {"QUADRILLE_CARDS_KEY_FILE", signing_key_file()}},
                        {"--workshop.http-caller=X-User", "--step-records=438000h"});
  }

  /// Waits until each of the keys has the event that often.
  bool all_have(const std::string& event, const std::string& keys, std::size_t count = 1) {
    return eventually([&] {
      auto events = events_by_key();
      return std::ranges::all_of(words_in(keys), [&](const auto& key) { return events[key].count(event) >= count; });
    });
  }

  void await_the_work_that_needs_no_input() {
    for (const auto& [event, keys] : std::map<std::string, std::string>{
             {"HandedOver", "unread unsent unsent-wait gap unknown failing busy cut capture"},
             {"Reminded", "slow reminded stuck"},
             {"Voided", "expired"},
             {"Tipped", "tip-failed tip-unknown tip-cut"},
             {"BagBooked", "bag-lost bag-early"},
             {"Billed", "unread-book"},
             {"Dunned", "dunned"},
             {"Paid", "asked"},
             {"LateBillUndone", "undoing"}})
      ASSERT_TRUE(all_have(event, keys)) << event;
    ASSERT_TRUE(eventually([&] {
      return sql("cashier",
                 "SELECT what, count(*) FROM cash_book WHERE what IN ('payout', 'withdrawal') GROUP BY 1 ORDER BY 1") ==
             "payout|4\nwithdrawal|4\n";
    }));
  }

  void expect_the_other_work_to_wait() {
    const std::string billed = "Ordered Reserved Billed";
    auto events = events_by_key();
    for (const auto& [keys, types] :
         std::map<std::string, std::string>{{"postponed checked crashed unacked-wait", "Sold Pending"},
                                            {"first", "Sold Pending Reminded"},
                                            {"held", "Sold SoldOut BagSold"},
                                            {"bag-1 bag-2", "BagSold"},
                                            {"payout-2", ""},
                                            {"item", "Asked Listed Listed Listed Priced Unpriced"},
                                            {"open doubtful dun-due", billed},
                                            {"dunned", billed + " Dunned"},
                                            {"asked paused-1 paused-2", billed + " Paid"}})
      for (const auto& key : words_in(keys)) EXPECT_EQ(events[key], words_in(types)) << key;
    EXPECT_THAT(
        std::ranges::to<std::vector>(std::views::keys(parked_messages())),
        ::testing::ElementsAre("ch_checked FinishCharge", "crashed Remind", "held Charge", "in_doubtful FinishBill",
                               "in_gilded FinishBill", "item Price", "payout-2 ", "side BookBag"));
    eventually([&] { return aggregates_of_listed_calls() == words_in("held"); });
    EXPECT_EQ(aggregates_of_listed_calls(), words_in("held"));
  }

  /// A known id or key has its first answer, whatever its body is.
  void repeat_what_the_sample_has_handled() {
    const jetstream::ServerApi nats({.url = nats_url(), .client_name = "tester"});
    for (const auto& payout : words_in("payout-1 payout-unacked payout-unsent")) {
      const nlohmann::json message{{"id", "id-" + payout}, {"payout_id", payout}, {"cents", 500}};
      EXPECT_THAT(nats.answer({"acquirer.payouts", {}, message.dump()}), HasSubstr("ACQUIRER"));
    }
    for (const auto& delivery : words_in("paid-paid paid-gap paid-unsent-wait"))
      notify("cashier", "/cards", {{"id", delivery}, {"charge", "ch_first"}, {"status", "failed"}});
    transfer("bound undone paused-1");
    for (const auto& sale : words_in("done unacked unsent")) {
      EXPECT_EQ(send("kiosk", "/sell", "sell-" + sale, {{"sale_id", sale}, {"shelf", "front"}}), 201) << sale;
      EXPECT_EQ(send("kiosk", "/sell", "sell-" + sale, {{"sale_id", "other"}, {"shelf", "front"}}), 422) << sale;
    }
    for (const auto& tip : words_in("tip-done tip-failed tip-unknown tip-cut"))
      EXPECT_EQ(send("cashier", "/tip", tip, {{"sale_id", tip}, {"cents", 50}}), 201) << tip;
    EXPECT_EQ(send("stock", "/sell_bag", "bag-resent", {{"sale_id", "bag-resent"}, {"shelf", "top"}}), 201);
    EXPECT_EQ(order("bound"), 201);
    EXPECT_EQ(order("gilded", {{"gilded", true}}), 409) << "the key is another caller's";
  }

  void act_as_operator() {
    auto stuck = parked_messages();
    operate("accounts", {"parked", "discard", "--message", stuck.extract("in_gilded FinishBill").mapped().id});
    std::ofstream(folder() / "payout.json") << R"({"id": "id-payout-2", "payout_id": "payout-2", "cents": 600})";
    operate("cashier", {"parked", "retry", "--message", stuck.extract("payout-2 ").mapped().id, "--payload",
                        folder() / "payout.json"});
    for (const auto& [name, message] : stuck)
      operate(message.participant, {"parked", "retry", "--message", message.id});
    resume("accounts.Dun");
    ASSERT_TRUE(all_have("Reminded", "crashed"));
    ASSERT_TRUE(all_have("Dunned", "dun-due"));
    ASSERT_TRUE(all_have("Dunned", "dunned", 2));
  }

  /// Each form of SQL runs on the migrated database. The last glue goes to `new-gilded`, and ten books then get their
  /// numbers at once.
  void act_as_providers_and_clients() {
    for (const auto& sale : words_in("first slow reminded stuck crashed postponed unacked-wait"))
      notify("cashier", "/cards", {{"id", "paid-" + sale}, {"charge", "ch_" + sale}, {"status", "paid"}});
    EXPECT_EQ(send("kiosk", "/sell", "sell-ahead", {{"sale_id", "ahead"}, {"shelf", "front"}}), 201);
    const auto lines = R"([{"material": "board", "count": 2}, {"material": "thread", "count": 101}])"_json;
    EXPECT_EQ(order("new-lacking", {{"coupon", "autumn"}, {"lines", lines}}), 201);
    EXPECT_EQ(order("new-reused", {{"coupon", "spring"}}), 201);
    ASSERT_TRUE(all_have("Dropped", "new-lacking new-reused"));
    EXPECT_EQ(order("new-gilded", {{"gilded", true}}), 201);
    ASSERT_TRUE(all_have("Billed", "new-gilded"));
    EXPECT_EQ(order("no-glue"), 201);
    const std::string paid = "open dunned dun-due unacked-book unread-book new-gilded";
    transfer(paid + " late late");
    ASSERT_TRUE(all_have("Paid", paid + " doubtful"));
    resume("workshop.Bind");
  }

  /// Only then is it certain that nothing applies twice.
  bool has_nats_delivered_everything() const {
    const jetstream::ServerApi nats({.url = nats_url(), .client_name = "tester"});
    for (const std::string stream : {"EVT", "ACQUIRER"}) {
      const auto listed = nlohmann::json::parse(nats.answer({"$JS.API.CONSUMER.LIST." + stream, {}, ""}));
      for (const auto& consumer : listed.at("consumers")) {
        const auto is_its = [&](const auto& service) { return consumer.value("name", "").starts_with(service); };
        const auto unfinished = consumer.value("num_ack_pending", 0) + consumer.value("num_pending", 0);
        if (unfinished > 0 && std::ranges::any_of(services_, is_its)) return false;
      }
    }
    return true;
  }

  /// Of the 22 picked sales, one was picked by hand. 12 books are bound, and 3 restocked.
  void expect_the_tables() {
    WordsByKey books;
    add_pairs(sql("cashier", "SELECT key || ' ' || what FROM cash_book"), books);
    add_pairs(sql("accounts", "SELECT book_id || ' ' || what FROM journal"), books);
    EXPECT_EQ(books, ledger_column(&LedgerEntry::cash_book));
    EXPECT_EQ(sql("stock", "SELECT name, reams FROM shelves ORDER BY 1"), "back|100\nempty|0\nfront|79\nside|100\n");
    for (const auto& [query, rows] : std::map<std::string, std::string>{
             {"name, count FROM materials", "board|76 cloth|88 gold|0 leather|100 thread|100"},
             {"name, change, count(*) FROM material_changes GROUP BY 1, 2",
              "board|-2|15 cloth|-1|15 board|2|3 cloth|1|3"},
             {"coupon, book_id FROM coupon_tries", "spring|open spring|reused spring|new-reused"},
             {"coupon, book_id FROM coupons", "spring|open"},
             {"number FROM books UNION ALL SELECT number FROM last_number", "1 2 3 4 5 6 7 8 9 10 11 12 12"},
             {"encode(emblem, 'hex'), count(*) FROM books GROUP BY 1", "5c78343100ff|20"}})
      EXPECT_EQ(words_in(sql("workshop", "SELECT " + query)), words_in(rows)) << query;
  }

 private:
  /// They accept everything, and the bank has booked each transfer. Only the charge of `ahead` is pending.
  static Mock::Reply answer_as_providers(const Mock::Request& request) {
    const auto body = nlohmann::json::parse(request.body);
    const auto sale = body.value("sale", "");
    const nlohmann::json answers{{"/charges", {{"id", "ch_" + sale}, {"status", sale == "ahead" ? "pending" : "paid"}}},
                                 {"/invoices", {{"id", "in_" + body.value("book", "")}}},
                                 {"/inquiries", {{"status", "booked"}}}};
    return Mock::reply(200, answers.value(path_of(request), nlohmann::json::object()).dump());
  }

  void transfer(const std::string& books) const {
    for (const auto& book : words_in(books))
      notify("accounts", "/bank", {{"invoice", "in_" + book}, {"receipt", "r-" + book}});
  }

  [[nodiscard]] int order(const std::string& book, const nlohmann::json& more = nlohmann::json::object()) const {
    nlohmann::json body{
        {"book_id", book}, {"lines", R"([{"material": "board", "count": 2}])"_json}, {"emblem", emblem}};
    body.update(more);
    const httplib::Headers headers{{"Idempotency-Key", "order-" + book}, {"X-User", "ada"}};
    const auto response = client("workshop").Post("/order", headers, body.dump(), "application/json");
    return response ? response->status : 0;
  }

  void resume(const std::string& step) const {
    output_of(tool({"step", "resume", step, "--why", "it is repaired", "--nats-url", nats_url()}));
  }
};

// One test does all that needs the program, so that it is built once.
TEST_F(ReleasedBookshop, ProgramBuildsRerunsItsCasesAndEndsAllWorkInFlight) {
#ifdef QUADRILLE_SANITIZED
  GTEST_SKIP() << "the project is built without sanitizers and could not link";
#endif
  const auto programs = build_program();
  const auto bookshop = programs / "bookshop";
  output_of(run({"env", "-C", released(9, "program"), programs / "bookshop_test"}));
  for (const auto* file : {"bound.case", "undone.case"})
    rerun_strictly({released(9, file)}, {"workshop", "accounts"}, bookshop);
  rerun_strictly({released(9, "reused.case")}, {"workshop"}, bookshop);

  const std::string events =
      select_rows({{"events", "id, type, category, key, version, saga_id, recorded_at, payload"}});
  for (const auto& name : services_) {
    const auto before = sql(name, events);
    migrate_with_own_tables(name);
    EXPECT_EQ(sql(name, events), before) << name;
  }
  restore_jetstream();
  EXPECT_EQ(std::ssize(payloads("EVT", "evt.>")), bookshop_events);
  create_the_stream_for_copies();
  const auto tracker = restore_and_start_tracker();
  ASSERT_NO_FATAL_FAILURE(start_bookshop(bookshop)) << log();
  rerun_strictly({"done", "--nats-url", nats_url()}, {"kiosk", "cashier", "stock"}, bookshop);
  rerun_strictly({"bound", "--nats-url", nats_url()}, {"workshop", "accounts"}, bookshop);
  rerun_strictly({"lacking", "--nats-url", nats_url()}, {"workshop"}, bookshop);
  ASSERT_NO_FATAL_FAILURE(await_the_work_that_needs_no_input()) << log();
  ASSERT_NO_FATAL_FAILURE(expect_the_other_work_to_wait()) << log();
  repeat_what_the_sample_has_handled();
  ASSERT_NO_FATAL_FAILURE(act_as_operator()) << log();
  ASSERT_NO_FATAL_FAILURE(act_as_providers_and_clients()) << log();

  expect_every_saga_to_have_ended(tracker, "HandedOver Quoted Bound", "Voided Dropped");
  EXPECT_TRUE(eventually([&] { return has_nats_delivered_everything(); }));
  expect_the_events_and_nothing_pending();
  expect_the_tables();
  expect_the_calls({"captures capture", "charges busy", "charges cut", "charges unknown", "refunds undoing",
                    "reminders reminded", "tips tip-cut", "tips tip-unknown", "withdrawals owed",
                    "withdrawals unsure"});
  expect_the_copies_of_the_quotes();
}

}  // namespace
}  // namespace quadrille
