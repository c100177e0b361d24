// The data and the program of format 6: open waits, stored notices, late payments, cancellations and outages.
#include "compatibility/released_system.hpp"
#include "support/mock_provider.hpp"

#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <iomanip>
#include <regex>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

const std::vector<std::string> theatre_services{"booth", "till", "hall", "agent", "garage"};

TEST(ReleasedTheatreFiles, ArchiveOpens) {
  const auto archive = released(6, "theatre.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), 94);
  EXPECT_THAT(output_of(tool({"replay", "undone", "--archive", archive})), HasSubstr("LateChargeUndone"));
}

class ReleasedTheatre : public ReleasedSystem {
 protected:
  ReleasedTheatre() : ReleasedSystem(6) {
    for (const auto& name : theatre_services) {
      restore_participant(name);
      // A stored notice has the end of its `keep` in a header. Only that of `stray` is over.
      sql(name, R"(
          UPDATE quadrille.calls SET expires_at = now() + interval '1 day' WHERE expires_at IS NOT NULL;
          UPDATE quadrille.calls SET first_sent_at = now();
          UPDATE quadrille.attempts SET expires_at = now();
          UPDATE quadrille.waiting SET first_failed_at = now() - interval '1 minute', headers = decode(regexp_replace(
            encode(headers, 'escape'), '(?<=Keep-Until\\000).{19}',
            to_char(now() AT TIME ZONE 'UTC' + interval '1 day' * CASE key WHEN 'ch_stray' THEN -1 ELSE 1 END,
                    'YYYY-MM-DD"T"HH24:MI:SS')), 'escape'))");
    }
    std::ofstream(folder() / "client") << "theatre:client-secret";
    std::ofstream(folder() / "signing") << base64(signing_key);
    providers_.answer_with(answer_as_providers);
  }

  void migrate_theatre(const std::string& name) {
    migrate(name, {"--participant", name, "--migrations", released(6, "program/migrations")});
  }

  static void rerun_theatre_case(const std::string& file, const std::vector<std::string>& names,
                                 const std::string& program) {
    std::vector<std::string> arguments{"case", "run", "--strict", released(6, file)};
    for (const auto& name : names)
      arguments.push_back(std::string("--participant=").append(name).append("=" + program));
    output_of(tool(arguments));
  }

  void start_theatre(const std::filesystem::path& program) {
    start_with_settings(program, theatre_services,
                        {{"QUADRILLE_BANK_URL", providers_.url()},
                         {"QUADRILLE_MAIL_URL", providers_.url()},
                         {"QUADRILLE_BANK_TOKEN_FILE", folder() / "client"},
                         {"QUADRILLE_BANK_KEY_FILE", folder() / "signing"},
                         {"QUADRILLE_DRIVERS_KEY_FILE", folder() / "signing"}},
                        {"--booth.http-caller=X-Guest", "--till.step-limit=Charge.total-rate=50/s"});
  }

  void await_the_sagas_that_need_no_input() {
    for (const auto* key : {"early", "outage", "backlog", "cut"})
      ASSERT_TRUE(records("booth", key, "Completed")) << key;
    EXPECT_EQ(events_of_till("early"), "theatre.Pending\ntheatre.Charged\n");
    ASSERT_TRUE(records("till", "owed", "LateChargeUndone"));
    ASSERT_TRUE(records("agent", "storm", "AgentCancelled", "a storm is coming"));
  }

  void send_the_notices() {
    EXPECT_EQ(notify("paid-later", "open", "failed"), 200) << "this delivery id is known, so it cancels nothing";
    EXPECT_EQ(notify("paid-open", "open", "paid"), 200);
    EXPECT_EQ(notify("paid-late", "late", "paid"), 200);
    EXPECT_EQ(notify("again-late", "late", "paid"), 200);
    EXPECT_EQ(notify("again-undone", "undone", "paid"), 200);
    const std::string failures = R"([{"id": "failure", "charge_id": "ch_fails", "status": "failed"}])";
    EXPECT_EQ(post("till", "/bank/failures", {}, failures), 401);
    EXPECT_EQ(post("till", "/bank/failures", {{"Signature", "sha256=" + bank_signature(failures)}}, failures), 200);
    EXPECT_EQ(reply_as_driver("coast"), 200);
    EXPECT_EQ(reply_as_driver("storm"), 200);
    ASSERT_TRUE(records("booth", "open", "Completed"));
    ASSERT_TRUE(records("booth", "fails", "Cancelled"));
    ASSERT_TRUE(records("till", "late", "LateChargeUndone"));
    ASSERT_TRUE(records("agent", "coast", "AgentCompleted"));
    ASSERT_TRUE(records("garage", "storm", "LateFindUndone"));
  }

  void send_the_commands() {
    EXPECT_EQ(cancel("ben", "leaves"), 404);
    EXPECT_EQ(cancel("ada", "leaves"), 200);
    EXPECT_EQ(cancel("ada", "later"), 410);
    EXPECT_EQ(send("agent", "/start", "ahead", {{"tour_id", "ahead"}, {"seats", 30}}), 201);
    sql("booth", "UPDATE quadrille.deadlines SET due_at = now() WHERE key = 'lapses'");
    ASSERT_TRUE(records("agent", "ahead", "AgentCompleted"));
    for (const auto* key : {"leaves", "lapses"}) ASSERT_TRUE(records("booth", key, "Cancelled")) << key;
  }

  void resolve_the_parked_messages() {
    EXPECT_EQ(events_of_till("held"), "") << "a step ran without an operator";
    for (const auto& [action, step] :
         std::map<std::string, std::string>{{"discard", "FinishCharge"}, {"retry", "Charge"}}) {
      const auto id = sql("till", "SELECT message_id FROM quadrille.waiting WHERE state = 4 AND step = '" + step + "'");
      operate("till", {"parked", action, "--message", id.substr(0, id.find('\n'))});
    }
    for (const auto& name : theatre_services)
      ASSERT_TRUE(eventually([&] {
        return sql(name, "UPDATE quadrille.waiting SET due_at = now() WHERE due_at > now(); TABLE quadrille.waiting")
            .empty();
      })) << name;
    ASSERT_TRUE(records("booth", "held", "Cancelled"));
    EXPECT_EQ(events_of_till("held"), "theatre.Charged\ntheatre.Refunded\ntheatre.FeeBooked\n");
  }

  /// A body holds its idempotency key, so a request under its stored key equals a line of provider.txt.
  void expect_no_doubled_call() const {
    const auto earlier = content(released(6, "provider.txt"));
    const std::regex order(R"((?:"order":"|"ch_|^order=)(\w+))");
    std::set<std::string> seen;
    std::vector<std::string> repeated;
    std::vector<std::string> added;
    for (const auto& request : providers_.requests()) {
      const auto path = request.line().substr(request.line().find('/'));
      const auto line = path + " " + request.body + "\n";
      std::smatch found;
      if (!std::regex_search(request.body, found, order) || (!seen.insert(line).second && path != "/mails")) continue;
      (earlier.find(line) == std::string::npos ? added : repeated).push_back(path + " " + found.str(1));
    }
    EXPECT_THAT(repeated, ::testing::UnorderedElementsAre("/charges early", "/charges outage", "/refunds owed"));
    EXPECT_THAT(added, ::testing::UnorderedElementsAre("/charges backlog", "/mails backlog", "/mails early",
                                                       "/mails open", "/mails outage", "/refunds held", "/refunds late",
                                                       "/withdrawals lapses", "/withdrawals leaves"));
  }

  /// Returns the keys of their aggregates.
  std::set<std::string> dismiss_the_listed_calls() {
    const auto listed = output_of(tool({"calls", "list", "--nats-url", nats_url(), "--format", "json"}));
    std::set<std::string> keys;
    for (const auto& name : theatre_services) {
      std::istringstream rows(sql(name, "SELECT aggregate || ' ' || name FROM quadrille.calls"));
      for (std::string key, call; rows >> key >> call;) {
        if (listed.find(call) == std::string::npos) continue;
        operate(name, {"calls", "settle", call, "--dismiss"});
        keys.insert(key);
      }
    }
    return keys;
  }

  [[nodiscard]] std::string orders_of(const std::string& guest) const {
    const auto response = client("booth").Get("/orders", {{"X-Guest", guest}});
    if (!response) return "no response";
    const auto page = nlohmann::json::parse(response->body);
    std::string orders;
    for (const auto& row : page.at("items")) orders += row.value("order_id", "") + ":" + row.value("status", "") + ";";
    return orders;
  }

 private:
  using Mock = support::MockProvider;
  static constexpr const char* signing_key = "the key of all webhooks.";

  /// The bank and the mail service accept everything. Only the charge of `early` is pending.
  static Mock::Reply answer_as_providers(const Mock::Request& request) {
    if (request.line() == "POST /token") return Mock::reply(200, R"({"access_token":"bank-token","expires_in":3600})");
    if (request.line() == "POST /mails") return Mock::reply(200);
    if (request.header("authorization") != "Bearer bank-token") return Mock::reply(401);
    const auto order = nlohmann::json::parse(request.body).value("order", "");
    return Mock::reply(200, order == "early" ? R"({"state":"pending"})" : R"({"state":"paid"})",
                       "Charge-Id: ch_" + order + "\r\n");
  }

  static const unsigned char* bytes_of(const std::string& text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  }

  static std::string base64(const std::string& text) {
    std::vector<unsigned char> encoded(2 * text.size() + 4);
    const int size = EVP_EncodeBlock(encoded.data(), bytes_of(text), static_cast<int>(text.size()));
    return {encoded.begin(), encoded.begin() + size};
  }

  static std::string hmac(const std::string& key, const std::string& text) {
    std::array<unsigned char, 32> digest{};
    HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(text), text.size(), digest.data(), nullptr);
    return {digest.begin(), digest.end()};
  }

  static std::string bank_signature(const std::string& text) {
    std::ostringstream hex;
    for (const unsigned char byte : hmac(base64(signing_key), text))
      hex << std::hex << std::setw(2) << std::setfill('0') << int{byte};
    return hex.str();
  }

  [[nodiscard]] int post(const std::string& name, const std::string& path, const httplib::Headers& headers,
                         const std::string& body, const char* type = "application/json") const {
    const auto response = client(name).Post(path, headers, body, type);
    return response ? response->status : 0;
  }

  [[nodiscard]] int notify(const std::string& delivery, const std::string& order, const std::string& status) const {
    const nlohmann::json data{{"charge_id", "ch_" + order}, {"status", status}};
    const auto body = nlohmann::json{{"id", delivery}, {"type", "payment"}, {"data", data}}.dump();
    const auto now = std::to_string(std::time(nullptr));
    return post("till", "/bank", {{"Stripe-Signature", "t=" + now + ",v1=" + bank_signature(now + "." + body)}}, body);
  }

  [[nodiscard]] int reply_as_driver(const std::string& tour) const {
    const auto id = "reply-" + tour;
    const auto body = "tour_id=" + tour + "&driver=kim";
    const auto now = std::to_string(std::time(nullptr));
    const auto signature = "v1," + base64(hmac(signing_key, id + "." + now + "." + body));
    return post("garage", "/drivers",
                {{"webhook-id", id}, {"webhook-timestamp", now}, {"webhook-signature", signature}}, body,
                "application/x-www-form-urlencoded");
  }

  [[nodiscard]] int cancel(const std::string& guest, const std::string& order) const {
    return post("booth", "/request_cancel", {{"Idempotency-Key", order}, {"X-Guest", guest}, {"Prefer", "wait=30"}},
                nlohmann::json{{"order_id", order}, {"reason", "other plans"}}.dump());
  }

  std::string events_of_till(const std::string& key) {
    return sql("till", "SELECT type FROM quadrille.events WHERE key = '" + key +
                           "' AND category <> 'supervision' ORDER BY version");
  }

  Mock providers_;
};

TEST_F(ReleasedTheatre, MigratesWithoutChangingRows) {
  const auto rows =
      select_rows({{"calls", "saga_id, name, step, request, answer, answer_type, first_sent_at"},
                   {"correlations", "field, value, key"},
                   {"deadlines", "id, step, key, due_at"},
                   {"events", "id, type, category, key, version, saga_id, traceparent, payload"},
                   {"idempotency_keys", "scope, key, status, response"},
                   {"step_records", "saga_id, record"},
                   // The key of a follower has encoded what other columns now hold.
                   {"waiting", "message_id, regexp_replace(key, '^after .*', ''), version, state, due_at, payload"}});
  for (const auto& name : theatre_services) {
    const auto before = sql(name, rows);
    ASSERT_NE(before, "");
    migrate_theatre(name);
    EXPECT_EQ(sql(name, rows), before) << name;
  }
}

TEST_F(ReleasedTheatre, ProgramRerunsItsCasesAndEndsTheSagasInFlight) {
  const auto programs = released_programs();
  for (const auto* file : {"undone.case", "lost.case"})
    rerun_theatre_case(file, {"booth", "till", "hall"}, programs / "theatre");
  rerun_theatre_case("fog.case", {"agent", "garage"}, programs / "theatre");

  for (const auto& name : theatre_services) migrate_theatre(name);
  restore_jetstream();
  EXPECT_EQ(payloads("EVT", "evt.>").size(), 94U);
  const auto tracker = restore_and_start_tracker();
  ASSERT_NO_FATAL_FAILURE(start_theatre(programs / "theatre")) << log();
  ASSERT_NO_FATAL_FAILURE(await_the_sagas_that_need_no_input()) << log();
  ASSERT_NO_FATAL_FAILURE(send_the_notices()) << log();
  ASSERT_NO_FATAL_FAILURE(send_the_commands()) << log();
  ASSERT_NO_FATAL_FAILURE(resolve_the_parked_messages()) << log();
  expect_no_doubled_call();
  EXPECT_THAT(dismiss_the_listed_calls(), ::testing::ElementsAre("cut", "lost", "stolen"));
  EXPECT_THAT(dismiss_the_listed_calls(), ::testing::IsEmpty());
  EXPECT_EQ(orders_of("ben"), "declined:card declined;");
  EXPECT_EQ(
      orders_of("ada"),
      "backlog:mailed;cut:seated;disputed:mailed;early:mailed;fails:payment failed;"
      "held:cancelled by an operator: a doubtful card;lapses:timed out;late:too slow;later:mailed;"
      "leaves:other plans;lost:seated;open:mailed;outage:mailed;owed:too slow;stolen:card stolen;undone:too slow;");
  EXPECT_EQ(sql("hall", "SELECT free FROM shows WHERE name = 'matinee'"), "92\n");
  EXPECT_EQ(sql("booth", "SELECT key FROM quadrille.deadlines"), "");
  std::map<std::string, std::string> ends;
  for (const auto* key : {"ahead", "backlog", "coast", "cut", "disputed", "early", "later", "lost", "open", "outage"})
    ends[key] = "COMPLETED";
  for (const auto* key :
       {"declined", "fails", "fog", "held", "lapses", "late", "leaves", "owed", "stolen", "storm", "undone"})
    ends[key] = "CANCELLED";
  expect_saga_states(tracker, ends, "matinee");
}

}  // namespace
}  // namespace quadrille
