// The data and the program of format 7: owed withdrawals, typed pending messages, a snapshot and an interrupted fill.
#include "compatibility/released_system.hpp"
#include "support/mock_provider.hpp"

#include <algorithm>
#include <regex>

namespace quadrille {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

const std::vector<std::string> laundry_services{"counter", "till", "machines", "board"};
/// The board is a read model, which has no routes and no step in a case file.
const std::vector<std::string> laundry_saga_services{"counter", "till", "machines"};
constexpr int laundry_events = 61;
constexpr int laundry_rinses = 102;

TEST(ReleasedLaundryFiles, ArchiveOpens) {
  const auto archive = released(7, "laundry.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), laundry_events);
}

TEST(ReleasedLaundryFiles, FlowShowsTheWebhook) {
  const auto flow = tool({"graph", released(7, "program/contracts"), "--view", "flow:wash", "--format", "mermaid"});
  EXPECT_THAT(output_of(flow), HasSubstr("PaymentNotice"));
}

class ReleasedLaundry : public ReleasedSystem {
 protected:
  ReleasedLaundry() : ReleasedSystem(7) {
    for (const auto& name : laundry_services) {
      restore_participant(name);
      // A stored notice has the end of its `keep` in a header. Only the timers of withdrawals are due.
      sql(name, R"(
          UPDATE quadrille.calls SET expires_at = now() + interval '1 day' WHERE expires_at IS NOT NULL;
          UPDATE quadrille.calls SET first_sent_at = now();
          UPDATE quadrille.attempts SET expires_at = now();
          UPDATE quadrille.deadlines SET due_at = now() WHERE step LIKE '%:withdraw';
          UPDATE quadrille.waiting SET first_failed_at = now() - interval '1 minute', headers = decode(regexp_replace(
            encode(headers, 'escape'), '(?<=Keep-Until\\000).{19}',
            to_char(now() AT TIME ZONE 'UTC' + interval '1 day', 'YYYY-MM-DD"T"HH24:MI:SS')), 'escape'))");
    }
    std::ofstream(folder() / "signing") << signing_key;
    providers_.answer_with(answer_as_providers);
  }

  void migrate_laundry(const std::string& name) {
    migrate(name, {"--participant", name, "--migrations", released(7, "program/migrations")});
  }

  static void rerun_the_cases(const std::string& program) {
    const auto rerun = [&](std::vector<std::string> arguments) {
      for (const auto& name : laundry_saga_services)
        arguments.push_back(std::string("--participant=").append(name).append("=" + program));
      return output_of(tool(std::move(arguments)));
    };
    // The second webhook and the withdrawal are runs without events.
    const auto paid = rerun({"case", "run", "--strict", released(7, "paid.case")});
    EXPECT_NE(paid.find("FinishCharge"), paid.rfind("FinishCharge")) << paid;
    EXPECT_THAT(rerun({"case", "run", "--strict", released(7, "closed.case")}), HasSubstr("withdraw"));
    rerun({"case", "vary", released(7, "paid.case"), "--twice", "PaymentNotice"});
  }

  void start_laundry(const std::filesystem::path& program) {
    const auto board = "127.0.0.1:" + std::to_string(embedded::free_port());
    start_with_settings(program, laundry_saga_services,
                        {{"QUADRILLE_BANK_URL", providers_.url()},
                         {"QUADRILLE_LOCKERS_URL", providers_.url()},
                         {"QUADRILLE_BANK_KEY_FILE", folder() / "signing"}},
                        {"--board.metrics-listen=" + board});
    ASSERT_TRUE(becomes_ready("http://" + board));
  }

  void await_the_work_that_needs_no_input() {
    for (const auto* key : {"paused", "queued"}) ASSERT_TRUE(records("counter", key, "Completed")) << key;
    ASSERT_TRUE(records("till", "late", "LateChargeUndone"));
    ASSERT_TRUE(eventually([&] {
      return sql("till",
                 "SELECT key FROM quadrille.deadlines UNION SELECT aggregate FROM quadrille.waiting WHERE consumer = "
                 "'/timers'")
          .empty();
    })) << "a withdrawal stays owed";
    EXPECT_THAT(aggregates_of_listed_calls(), ::testing::Contains("refused"));
    EXPECT_EQ(events_of_till("held"), "") << "a step ran without an operator";
  }

  void send_the_notices_and_the_order() {
    EXPECT_EQ(notify("open", "paid-in-full"), 200);
    EXPECT_EQ(notify("refused", "PaidInFull"), 200);
    EXPECT_EQ(notify("closed", "failed"), 200);
    EXPECT_EQ(notify("owed", "failed"), 200);
    EXPECT_EQ(send("counter", "/accept", "ahead", {{"order_id", "ahead"}, {"machine", "one"}}), 201);
    for (const auto* key : {"open", "ahead"}) ASSERT_TRUE(records("counter", key, "Completed")) << key;
    ASSERT_TRUE(records("till", "refused", "LateChargeUndone"));
  }

  /// The id of the participant's only parked message.
  std::string parked_message(const std::string& name) {
    const auto id = sql(name, "SELECT message_id FROM quadrille.waiting WHERE state = 4");
    return id.substr(0, id.find('\n'));
  }

  void retry(const std::map<std::string, std::string>& message_by_participant) {
    for (const auto& [name, id] : message_by_participant) operate(name, {"parked", "retry", "--message", id});
    ASSERT_TRUE(records("counter", "item", "Quoted"));
    ASSERT_TRUE(records("counter", "held", "Cancelled"));
  }

  void rinse_the_machine_of_the_snapshot() const {
    const auto view = client("machines").Get("/machines/one");
    ASSERT_TRUE(view);
    EXPECT_EQ(nlohmann::json::parse(view->body), (nlohmann::json{{"rinses", laundry_rinses}}));
    const auto rinse = [&](const std::string& key, const std::string& version) {
      return post("machines", "/rinse", {{"Idempotency-Key", key}, {"If-Match", version}}, R"({"machine": "one"})");
    };
    EXPECT_EQ(rinse("conditional", R"("101")"), 201) << "this key has a stored answer from when 101 was current";
    EXPECT_EQ(rinse("stale", R"("101")"), 412);
    EXPECT_EQ(rinse("current", view->get_header_value("ETag")), 201);
  }

  void finish_the_fill_and_the_pending_messages() {
    operate("board", {"rebuild", "--fill"});
    for (const auto& name : laundry_services)
      ASSERT_TRUE(eventually([&] {
        return sql(name, "UPDATE quadrille.waiting SET due_at = now() WHERE due_at > now(); TABLE quadrille.waiting")
            .empty();
      })) << name;
  }

  void expect_one_row_for_each_run() {
    const auto times = sql("machines",
                           "SELECT (extract(epoch FROM recorded_at) * 1e6)::bigint FROM quadrille.events "
                           "WHERE type ~ 'Rinsed|Loaded' ORDER BY 1");
    constexpr int loads = 6;
    EXPECT_EQ(std::ranges::count(times, '\n'), laundry_rinses + 1 + loads);
    const auto rows = [&] { return sql("board", "SELECT microseconds FROM runs ORDER BY 1"); };
    eventually([&] { return rows() == times; });
    EXPECT_EQ(rows(), times);
  }

  void expect_each_quote_to_be_published_once() const {
    eventually([&] { return payloads("BOOKS", "books.>").size() >= 2; });
    std::vector<std::string> orders;
    for (const auto& copy : payloads("BOOKS", "books.>")) orders.push_back(nlohmann::json::parse(copy).at("order_id"));
    EXPECT_THAT(orders, UnorderedElementsAre("copied", "item"));
  }

  /// A request under its stored key equals a line of provider.txt, which has `-` where there is no key.
  void expect_no_doubled_call() const {
    const auto earlier = content(released(7, "provider.txt"));
    const std::regex order(R"((?:"order":"|"ch_)(\w+))");
    std::set<std::string> seen;
    std::vector<std::string> repeated;
    std::vector<std::string> added;
    for (const auto& request : providers_.requests()) {
      const auto key = request.header("idempotency-key");
      const auto path = request.line().substr(request.line().find('/'));
      const auto line = (key.empty() ? "-" : key) + " " + path + " " + request.body + "\n";
      const bool is_harmless_resend = !key.empty() && !seen.insert(line).second;
      if (is_harmless_resend) continue;
      std::smatch found;
      ASSERT_TRUE(std::regex_search(request.body, found, order)) << line;
      (earlier.find(line) == std::string::npos ? added : repeated).push_back(path + " " + found.str(1));
    }
    EXPECT_THAT(repeated,
                UnorderedElementsAre("/charges paused", "/refunds late", "/withdrawals owed", "/withdrawals unsure"));
    EXPECT_THAT(added, UnorderedElementsAre("/charges ahead", "/charges queued", "/lockers ahead", "/lockers open",
                                            "/lockers paused", "/lockers queued", "/refunds held", "/refunds refused"));
  }

  static void expect_the_tracker_to_keep_the_cause(const std::string& tracker) {
    const auto response = httplib::Client(tracker).Get("/api/summaries");
    ASSERT_TRUE(response);
    const auto summaries = nlohmann::json::parse(response->body);
    std::vector<std::string> causes;
    for (const auto& saga : summaries.at("sagas"))
      if (saga.at("key") == "closed") causes.push_back(saga.value("cancelled_by", ""));
    EXPECT_THAT(causes, ElementsAre(::testing::Not(::testing::IsEmpty())));
  }

  std::string events_of_till(const std::string& key) {
    return sql("till", "SELECT type FROM quadrille.events WHERE key = '" + key +
                           "' AND category <> 'supervision' ORDER BY version");
  }

 private:
  using Mock = support::MockProvider;
  static constexpr std::string_view signing_key = "the key of all webhooks.";

  /// The bank and the lockers accept everything. Only the charge of `ahead` is pending.
  static Mock::Reply answer_as_providers(const Mock::Request& request) {
    const auto order = nlohmann::json::parse(request.body).value("order", "");
    const nlohmann::json answer{{"id", "ch_" + order}, {"state", order == "ahead" ? "pending" : "paid"}};
    return Mock::reply(200, answer.dump());
  }

  [[nodiscard]] int post(const std::string& name, const std::string& path, const httplib::Headers& headers,
                         const std::string& body, const char* type = "application/json") const {
    const auto response = client(name).Post(path, headers, body, type);
    return response ? response->status : 0;
  }

  /// The member `result` has the field's own name, which loses to its json_name `outcome`.
  [[nodiscard]] int notify(const std::string& order, const std::string& outcome) const {
    const auto body =
        "id=new-" + order + "&charge=ch_" + order + "&result=ok&outcome=" + outcome + "&coins[0]=five&coins[1]=one";
    return post("till", "/bank", {{"Signature", hex_signature(signing_key, body)}}, body,
                "application/x-www-form-urlencoded");
  }

  Mock providers_;
};

TEST_F(ReleasedLaundry, MigratesWithoutChangingRows) {
  const auto rows =
      select_rows({{"applied", "consumer, category, key, version"},
                   {"calls", "saga_id, name, step, request, answer, answer_type, first_sent_at"},
                   {"correlations", "field, value, key"},
                   {"deadlines WHERE step !~ ':withdraw'", "id, key, due_at"},
                   {"events", "id, type, category, key, version, saga_id, traceparent, recorded_at, payload"},
                   {"idempotency_keys", "scope, key, status, response"},
                   {"step_records", "saga_id, record"},
                   {"waiting WHERE kind <> 'withdrawal'",
                    "message_id, state, due_at, payload, kind, saga_id, aggregate, item_number, waits_for, awaited"}});
  for (const auto& name : laundry_services) {
    const auto before = sql(name, rows);
    ASSERT_NE(before, "");
    migrate_laundry(name);
    EXPECT_EQ(sql(name, rows), before) << name;
  }
}

TEST_F(ReleasedLaundry, ProgramRerunsItsCasesAndEndsTheSagasInFlight) {
  const auto programs = released_programs();
  rerun_the_cases(programs / "laundry");

  const std::map<std::string, std::string> parked{{"till", parked_message("till")},
                                                  {"machines", parked_message("machines")}};
  for (const auto& name : laundry_services) migrate_laundry(name);
  restore_jetstream();
  EXPECT_EQ(std::ssize(payloads("EVT", "evt.>")), laundry_events);
  create_the_stream_for_copies();
  const auto tracker = restore_and_start_tracker();
  ASSERT_NO_FATAL_FAILURE(start_laundry(programs / "laundry")) << log();
  ASSERT_NO_FATAL_FAILURE(await_the_work_that_needs_no_input()) << log();
  ASSERT_NO_FATAL_FAILURE(send_the_notices_and_the_order()) << log();
  ASSERT_NO_FATAL_FAILURE(retry(parked)) << log();
  ASSERT_NO_FATAL_FAILURE(rinse_the_machine_of_the_snapshot()) << log();
  ASSERT_NO_FATAL_FAILURE(finish_the_fill_and_the_pending_messages()) << log();

  expect_one_row_for_each_run();
  expect_each_quote_to_be_published_once();
  expect_no_doubled_call();
  EXPECT_THAT(aggregates_of_listed_calls(), ::testing::IsEmpty());
  EXPECT_EQ(events_of_till("held"), "laundry.Charged\nlaundry.Refunded\nlaundry.SoapBooked\n");
  EXPECT_EQ(sql("till", "SELECT order_id FROM failures ORDER BY 1"), "closed\nowed\n");
  EXPECT_EQ(sql("till",
                "SELECT key FROM quadrille.events WHERE type = 'laundry.Charged' "
                "AND encode(payload, 'escape') LIKE '%five%one' ORDER BY 1"),
            "ahead\nopen\npaid\n");
  std::map<std::string, std::string> ends;
  for (const auto* key : {"ahead", "copied", "item", "old", "open", "paid", "paused", "queued"})
    ends[key] = "COMPLETED";
  for (const auto* key : {"closed", "dropped", "held", "late", "owed", "refused", "unsure"}) ends[key] = "CANCELLED";
  expect_saga_states(tracker, ends, "one");
  expect_the_tracker_to_keep_the_cause(tracker);
}

}  // namespace
}  // namespace quadrille
