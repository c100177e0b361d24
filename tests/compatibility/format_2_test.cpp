// The data and the program of format 2: joins, waits, loops and a fan-out in flight.
#include "compatibility/released_system.hpp"
#include "jetstream/jetstream_broker.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

const std::array<std::string, 3> caterers{"planner", "pantry", "cashier"};

TEST(ReleasedCateringFiles, ArchiveAndCaseOpen) {
  const auto archive = released(2, "catering.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_THAT(output_of(tool({"archive", "show", archive})), HasSubstr("285"));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), 285);
  EXPECT_THAT(output_of(tool({"case", "show", released(2, "done.case")})), HasSubstr("Confirmed"));
}

class ReleasedCatering : public ReleasedSystem {
 protected:
  ReleasedCatering() : ReleasedSystem(2) {
    for (const auto& name : caterers) restore_participant(name);
  }

  void upgrade(const std::string& name) {
    migrate(name, {"--participant", name, "--migrations", released(2, "program/migrations")});
  }

  int post_to_cashier(const std::string& path, const httplib::Headers& headers, const nlohmann::json& body) const {
    httplib::Client client(cashier_);
    client.set_read_timeout(60);
    const auto response = client.Post(path, headers, body.dump(), "application/json");
    return response ? response->status : 0;
  }

  int bank_reports(const std::string& reference, bool bounced = false) const {
    return post_to_cashier("/bank", {{"X-Bank", "1"}},
                           {{"id", "report of " + reference},
                            {"payment", {{"reference", reference}, {"payer", "B. Guest"}, {"bounced", bounced}}}});
  }

  /// The sample has neither an interrupted step nor a timer that has failed.
  void interrupt_an_item_and_fail_a_timer() {
    auto item = sql("planner",
                    "SELECT id FROM quadrille.events WHERE key = 'undelivered' AND type = 'catering.DishWanted' "
                    "ORDER BY version LIMIT 1");
    item.pop_back();
    sql("pantry", "INSERT INTO quadrille.attempts VALUES ('soup', '" + item + "', 'pantry-0/1a2b3c4d', 1, now())");
    sql("cashier", "UPDATE quadrille.deadlines SET attempts = 1 WHERE key = 'waiting'");
  }

  /// Both may have made a call without a record. The timer stays suspended until its wait is ended.
  void find_both_waiting_for_an_operator() {
    ASSERT_TRUE(eventually([&] {
      return sql("cashier", "SELECT aggregate FROM quadrille.waiting WHERE kind = 'timer' AND state = 4") ==
             "waiting\n";
    }));
    ASSERT_TRUE(eventually([&] {
      return sql("pantry", "SELECT state FROM quadrille.waiting WHERE reason ~ 'the process ended'") == "4\n";
    }));
    operate("pantry", {"parked", "retry", "--all", "--reason", "the process ended"});
  }

  void end_the_waits() {
    ASSERT_EQ(bank_reports("waiting/1"), 200);
    ASSERT_TRUE(records("planner", "waiting", "Confirmed", "soup 107, paid by B. Guest"));
    ASSERT_EQ(post_to_cashier("/Reschedule", {{"Idempotency-Key", "move"}}, {{"party_id", "timer"}, {"seconds", 1}}),
              201);
    ASSERT_TRUE(records("planner", "timer", "CalledOff"));
  }

  void end_the_loops() {
    ASSERT_EQ(bank_reports("round-two/2"), 200);
    ASSERT_TRUE(records("planner", "round-two", "Confirmed", "pie 3, paid by B. Guest"));
    ASSERT_EQ(bank_reports("never-pays/2", true), 200);
    // The release numbered this round 2.
    ASSERT_TRUE(records("cashier", "never-pays", "Billed", "never-pays/3"));
    ASSERT_EQ(bank_reports("never-pays/3", true), 200);
    ASSERT_TRUE(records("planner", "never-pays", "CalledOff"));
  }

  void end_the_fan_outs() {
    // These two items were only in the stream, and their numbers continue from a snapshot.
    ASSERT_TRUE(records("planner", "undelivered", "Confirmed", "soup 109, soup 110, paid by A. Host"));
    ASSERT_EQ(sql("planner", "SELECT 1 FROM quadrille.events WHERE key = 'fan-out' AND type = 'catering.MenuReady'"),
              "");
    sql("pantry", "UPDATE dishes SET missing = NULL");
    output_of(tool({"parked", "retry", "--participant", "pantry", "--all", "--reason", "out of plums", "--why",
                    "the plums have come", "--nats-url", nats_url()}));
    ASSERT_TRUE(records("planner", "fan-out", "Confirmed", "soup 108, tart 1, pie 6, paid by A. Host"));
  }

  std::string cashier_;
};

TEST_F(ReleasedCatering, MigratesWithoutChangingRows) {
  const auto rows = select_rows({{"arrivals", "join_id, slot, saga_id, traceparent, trigger"},
                                 {"correlations", "field, value, key"},
                                 {"deadlines", "id, step, key, due_at"},
                                 {"events", "id, type, category, key, version, saga_id, payload"},
                                 {"snapshots", "category, key, version, state"},
                                 {"step_records", "saga_id, record"},
                                 {"waiting", "message_id, key, version, state"}});
  for (const auto& name : caterers) {
    const auto before = sql(name, rows);
    ASSERT_NE(before, "");
    upgrade(name);
    EXPECT_EQ(sql(name, rows), before) << name;
  }
}

TEST_F(ReleasedCatering, ProgramRerunsItsCaseAndEndsTheSixSagasInFlight) {
  const auto programs = released_programs();
  std::vector<std::string> rerun{"case", "run", "--strict", released(2, "done.case")};
  for (const auto& name : caterers) rerun.push_back("--participant=" + name + "=" + (programs / name).string());
  output_of(tool(rerun));

  restore_jetstream();
  int events = 0;
  jetstream::read_stream({.url = nats_url(), .client_name = "tester"}, "EVT", "evt.>", [&](const auto&) { ++events; });
  EXPECT_EQ(events, 285);
  interrupt_an_item_and_fail_a_timer();
  for (const auto& name : caterers) {
    upgrade(name);
    const auto address = start(name, {programs / name});
    ASSERT_TRUE(becomes_ready(address)) << log();
    if (name == "cashier") cashier_ = address;
  }
  const auto tracker = restore_and_start_tracker();

  ASSERT_NO_FATAL_FAILURE(find_both_waiting_for_an_operator()) << log();
  ASSERT_NO_FATAL_FAILURE(end_the_waits()) << log();
  ASSERT_NO_FATAL_FAILURE(end_the_loops()) << log();
  ASSERT_NO_FATAL_FAILURE(end_the_fan_outs()) << log();
  EXPECT_EQ(sql("pantry", "SELECT name, cooked FROM dishes ORDER BY name"), "pie|6\nsoup|110\ntart|1\n");
  EXPECT_EQ(sql("cashier", "SELECT key FROM quadrille.deadlines"), "");
  // Runtime::submit in the caller's transaction finds the stored idempotency key.
  EXPECT_THAT(output_of(run({programs / "catering", "done", "soup", "pie"}, settings_of("planner"))),
              HasSubstr("01a2ad50-12c8-76a5-abe5-9bfabfbde9c3 replayed completed\n"));

  const std::map<std::string, std::string> ends{
      {"banquet", "COMPLETED"}, {"done", "COMPLETED"},        {"fan-out", "COMPLETED"},
      {"lapsed", "CANCELLED"},  {"never-pays", "CANCELLED"},  {"round-two", "COMPLETED"},
      {"timer", "CANCELLED"},   {"undelivered", "COMPLETED"}, {"waiting", "COMPLETED"}};
  expect_saga_states(tracker, ends);
}

}  // namespace
}  // namespace quadrille
