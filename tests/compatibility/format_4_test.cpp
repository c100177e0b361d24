// The data and the program of format 4: armed saga timeouts, unknown calls, and parked steps that were overtaken.
#include "compatibility/released_system.hpp"

#include <algorithm>
#include <set>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

const std::vector<std::string> ferry_services{"counter", "deck", "purser", "gate"};

/// Returns the idempotency key under which the release has charged each ticket.
std::map<std::string, std::string> stored_charge_keys() {
  std::map<std::string, std::string> keys;
  for (const auto& request : card_requests(released(4, "provider.txt")))
    if (request.action == "charge") keys[request.subject] = request.key;
  return keys;
}

TEST(ReleasedFerryFiles, ArchiveOpens) {
  const auto archive = released(4, "ferry.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), 48);
  EXPECT_THAT(output_of(tool({"replay", "sailed", "--archive", archive})), HasSubstr("Completed"));
}

class ReleasedFerry : public ReleasedSystem {
 protected:
  ReleasedFerry() : ReleasedSystem(4) {
    for (const auto& name : ferry_services) {
      restore_participant(name);
      sql(name,
          "UPDATE quadrille.calls SET expires_at = now() + interval '1 day' WHERE expires_at IS NOT NULL;"
          // Only the call of `overdue` is past its resend window, however old the sample is.
          "UPDATE quadrille.calls SET first_sent_at = now();"
          "UPDATE quadrille.calls SET first_sent_at = now() - interval '5 hours' WHERE request = 'charge overdue 777';"
          "UPDATE quadrille.attempts SET expires_at = now()");
    }
  }

  void migrate_ferry(const std::string& name) {
    migrate(name, {"--participant", name, "--migrations", released(4, "program/migrations")});
  }

  void end_the_sagas_with_open_calls() {
    ASSERT_TRUE(records("counter", "owed", "Cancelled"));
    ASSERT_TRUE(records("counter", "unknown", "Completed"));
    for (const auto& request : card_requests(folder() / "provider"))
      EXPECT_NE(request.subject, "overdue") << "a call was resent after its window";
    output_of(tool({"calls", "settle", "--participant", "purser", "--key", stored_charge_keys().at("overdue"),
                    "--resend", "--why", "the key is known", "--nats-url", nats_url()}));
    ASSERT_TRUE(records("counter", "overdue", "Completed"));
  }

  void end_the_sagas_with_parked_messages() {
    sql("counter", "UPDATE quadrille.deadlines SET due_at = now() WHERE key = 'late'");
    ASSERT_TRUE(records("counter", "late", "Cancelled"));
    output_of(tool({"parked", "retry", "--participant", "gate", "--all", "--class", "business", "--why",
                    "ready to sail", "--nats-url", nats_url()}));
    // The parked message of the deck needs no operator, because the cancellation behind it supersedes it.
    for (const auto* name : {"gate", "deck"})
      ASSERT_TRUE(eventually([&] { return sql(name, "SELECT 1 FROM quadrille.waiting").empty(); })) << name;
    ASSERT_TRUE(records("counter", "parked", "Completed"));
    EXPECT_EQ(event_types("gate", "late"), "ferry.Barred\n") << "the pivot ran after the timeout";
    EXPECT_EQ(event_types("deck", "overtaken"), "ferry.Freed\n") << "the step ran after its compensation";
  }

  void expect_stored_bookings_to_refuse_new_ones() {
    EXPECT_EQ(send("counter", "/tickets", "again",
                   {{"ticket_id", "again"}, {"sailing", "morning"}, {"vehicle", "car-sailed"}, {"metres", 5}}),
              201);
    EXPECT_EQ(send("counter", "/tickets", "second",
                   {{"ticket_id", "sailed"}, {"sailing", "noon"}, {"vehicle", "bus"}, {"metres", 9}}),
              409);
    EXPECT_TRUE(records("counter", "again", "Cancelled"));
  }

  void expect_ticket(const std::string& key, const std::string& status, const std::string& email) const {
    const auto response = client("counter").Get("/tickets/" + key);
    ASSERT_TRUE(response) << key;
    const auto view = nlohmann::json::parse(response->body);
    EXPECT_EQ(view.value("status", ""), status) << key;
    EXPECT_EQ(view.value("email", ""), email) << key;
  }

  void expect_calls_to_use_stored_keys_and_answers() const {
    const auto keys = stored_charge_keys();
    std::multiset<std::string> requests;
    for (const auto& [key, action, subject] : card_requests(folder() / "provider")) {
      requests.insert(std::string(action).append(" " + subject));
      if (action != "charge") continue;
      EXPECT_EQ(key, keys.at(subject)) << subject << " was charged under a new key";
    }
    EXPECT_THAT(requests,
                ::testing::UnorderedElementsAre("charge unknown", "charge overdue", "refund ch_" + keys.at("owed"),
                                                "refund ch_" + keys.at("late")));
    const auto listed = output_of(tool({"calls", "list", "--nats-url", nats_url(), "--format", "json"}));
    for (const auto& [ticket, key] : keys) EXPECT_THAT(listed, ::testing::Not(HasSubstr(key))) << ticket;
  }

  void expect_only_completed_sagas_on_the_deck() {
    EXPECT_EQ(sql("deck", "SELECT ticket_id FROM vehicles ORDER BY 1"), "erased\noverdue\nparked\nsailed\nunknown\n");
    EXPECT_EQ(sql("deck", "SELECT resource, total - held FROM quadrille.quantities ORDER BY 1"),
              "metres/morning|80\nmetres/night|100\nmetres/noon|95\n");
  }

 private:
  std::string event_types(const std::string& name, const std::string& key) {
    return sql(name,
               "SELECT type FROM quadrille.events WHERE key = '" + key + "' AND type LIKE 'ferry.%' ORDER BY version");
  }
};

TEST_F(ReleasedFerry, MigratesWithoutChangingRows) {
  const auto rows = select_rows({{"audit", "at, erasure"},
                                 {"calls", "saga_id, name, step, request, answer, answer_type, first_sent_at"},
                                 {"deadlines", "id, step, key, due_at"},
                                 {"events", "id, type, category, key, version, saga_id, payload"},
                                 {"quantities", "resource, total, held"},
                                 {"step_records", "saga_id, record"},
                                 {"waiting", "message_id, key, version, state"}});
  for (const auto& name : ferry_services) {
    const auto before = sql(name, rows);
    ASSERT_NE(before, "");
    migrate_ferry(name);
    EXPECT_EQ(sql(name, rows), before) << name;
  }
  const auto keys = stored_charge_keys();
  EXPECT_THAT(output_of(tool({"calls", "list", "--participant", "purser", "--format", "json", "--database-url",
                              service_url("purser")})),
              ::testing::AllOf(HasSubstr(keys.at("unknown")), HasSubstr(keys.at("overdue"))));
}

TEST_F(ReleasedFerry, ProgramRerunsItsCasesAndEndsTheFiveSagasInFlight) {
  const auto programs = released_programs();
  const std::string ferry = programs / "ferry";
  expect_all_but_the_refund_to_be_the_same(released(4, "barred.case"), ferry_services, ferry);
  output_of(tool({"case", "run", "--strict", released(4, "twice.case"), "--participant=counter=" + ferry,
                  "--participant=deck=" + ferry}));

  for (const auto& name : ferry_services) migrate_ferry(name);
  restore_jetstream();
  EXPECT_EQ(payloads("EVT", "evt.>").size(), 48U);
  const auto tracker = restore_and_start_tracker();
  ASSERT_NO_FATAL_FAILURE(start_participants(programs / "ferry", ferry_services, "FERRY_PROVIDER")) << log();
  ASSERT_NO_FATAL_FAILURE(end_the_sagas_with_open_calls()) << log();
  ASSERT_NO_FATAL_FAILURE(end_the_sagas_with_parked_messages()) << log();
  expect_stored_bookings_to_refuse_new_ones();
  expect_ticket("erased", "completed", "(erased)");
  expect_ticket("again", "cancelled: booked already", "");
  expect_ticket("late", "cancelled: timed out", "late@example.org");
  const auto result = result_of_saga("counter", "late");
  EXPECT_EQ(result.at("event"), "ferry.Cancelled");
  EXPECT_EQ(result.at("data"), (nlohmann::json{{"reason", "timed out"}}));
  expect_calls_to_use_stored_keys_and_answers();
  expect_only_completed_sagas_on_the_deck();
  EXPECT_EQ(sql("counter", "SELECT key FROM quadrille.deadlines"), "");
  expect_saga_states(tracker, {{"again", "CANCELLED"},
                               {"barred", "CANCELLED"},
                               {"erased", "COMPLETED"},
                               {"late", "CANCELLED"},
                               {"overdue", "COMPLETED"},
                               {"overtaken", "CANCELLED"},
                               {"owed", "CANCELLED"},
                               {"parked", "COMPLETED"},
                               {"sailed", "COMPLETED"},
                               {"twice", "CANCELLED"},
                               {"unknown", "COMPLETED"}});
}

}  // namespace
}  // namespace quadrille
