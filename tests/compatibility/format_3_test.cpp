// The data and the program of format 3: outside calls in flight, an erased person and an archived saga.
#include "compatibility/released_system.hpp"

#include <algorithm>
#include <set>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

const std::vector<std::string> rental_services{"desk", "till", "depot"};

TEST(ReleasedRentalFiles, RetentionArchiveOpens) {
  const auto archive = released(3, "archives/2026-11-19_2026-11-19_5c8c08af.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), 5);
  EXPECT_THAT(output_of(tool({"replay", "archived", "--archive", archive})), HasSubstr("Completed"));
}

class ReleasedRental : public ReleasedSystem {
 protected:
  ReleasedRental() : ReleasedSystem(3) {
    for (const auto& name : rental_services) {
      restore_participant(name);
      sql(name,
          "UPDATE quadrille.calls SET expires_at = now() + interval '1 day' WHERE expires_at IS NOT NULL;"
          // An unknown call is resent only within a window, however old the sample is.
          "UPDATE quadrille.calls SET started_at = now() - interval '1 hour';"
          "UPDATE quadrille.attempts SET expires_at = now()");
    }
  }

  void end_the_hires() {
    ASSERT_TRUE(records("desk", "owed", "Cancelled"));
    sql("depot", "UPDATE quadrille.deadlines SET due_at = now() WHERE key = 'timer'");
    output_of(tool({"parked", "retry", "--participant", "depot", "--all", "--reason", "in repair", "--why", "repaired",
                    "--nats-url", nats_url()}));
    for (const auto* key : {"waiting", "unknown", "parked"}) {
      ASSERT_TRUE(records("depot", key, "Ready")) << key;
      ASSERT_EQ(send("depot", "/hand_over", key, {{"hire_id", key}}), 201);
      ASSERT_TRUE(records("desk", key, "Completed")) << key;
    }
    ASSERT_TRUE(records("desk", "timer", "Cancelled"));
    EXPECT_EQ(sql("depot", "SELECT key FROM quadrille.deadlines"), "");
  }

  void expect_removed_data_to_stay_removed() {
    EXPECT_EQ(send("desk", "/hires", "late", {{"hire_id", "archived"}, {"model", "roadster"}, {"cents", 900}}), 422);
    const auto view = client("desk").Get("/hires/erased");
    ASSERT_TRUE(view);
    EXPECT_EQ(nlohmann::json::parse(view->body), (nlohmann::json{{"status", "completed"}, {"email", "(erased)"}}));
    EXPECT_THAT(tool({"replay", "erased", "--nats-url", nats_url()}).output, HasSubstr("were erased"));
    std::vector<std::string> erase{"erase", released(3, "program/contracts"), "--reference=rider_id=r-archived",
                                   "--nats-url=" + nats_url()};
    for (const auto& name : rental_services) erase.push_back("--database-url=" + owner_url(name));
    EXPECT_THAT(output_of(tool(erase)), HasSubstr("sagas: 1"));
  }

  void expect_calls_to_keep_their_keys() {
    const auto earlier = card_requests(released(3, "provider.txt"));
    std::multiset<std::string> owed, reversed, repeated;
    for (const auto& request : earlier)
      if (request.subject == "owed" || request.subject == "timer") owed.insert(request.key);
    for (const auto& request : card_requests(folder() / "provider")) {
      if (request.action == "reverse") {
        reversed.insert(request.subject);
        continue;
      }
      EXPECT_TRUE(earlier.contains(request)) << "charged under the new key " << request.key;
      if (request.action != "tip") repeated.insert(request.action + " " + request.subject);
    }
    EXPECT_EQ(owed.size(), 4U);
    EXPECT_EQ(reversed, owed);
    EXPECT_THAT(repeated, ::testing::ElementsAre("deposit unknown"));
    EXPECT_THAT(output_of(tool({"calls", "list", "--nats-url", nats_url(), "--format", "json"})),
                ::testing::Not(HasSubstr(":do")));
  }
};

TEST_F(ReleasedRental, MigratesWithoutChangingRows) {
  const auto rows = select_rows({{"archived_keys", "fingerprint"},
                                 {"archived_sagas", "saga_id, refers_to"},
                                 {"audit", "at, erasure"},
                                 {"calls", "saga_id, name, step, request, answer"},
                                 {"deadlines", "id, step, key, due_at"},
                                 {"events", "id, type, category, key, version, saga_id, payload"},
                                 {"step_records", "saga_id, record"},
                                 {"waiting", "message_id, key, version, state"}});
  for (const auto& name : rental_services) {
    const auto before = sql(name, rows);
    ASSERT_NE(before, "");
    migrate(name);
    EXPECT_EQ(sql(name, rows), before) << name;
  }
  EXPECT_THAT(output_of(tool({"calls", "list", "--participant", "till", "--format", "json", "--database-url",
                              service_url("till")})),
              ::testing::AllOf(HasSubstr(":Charge:do:k"), HasSubstr(":Tip:do")));
}

TEST_F(ReleasedRental, ProgramRerunsItsCaseAndEndsTheFiveSagasInFlight) {
  const auto programs = released_programs();
  expect_all_but_the_refund_to_be_the_same(released(3, "refused.case"), rental_services, programs / "rental");
  for (const auto& name : rental_services) migrate(name);

  restore_jetstream();
  EXPECT_EQ(payloads("EVT", "evt.>").size(), 27U);
  const auto tracker = restore_and_start_tracker();
  ASSERT_NO_FATAL_FAILURE(start_participants(programs / "rental", rental_services, "RENTAL_PROVIDER")) << log();
  ASSERT_NO_FATAL_FAILURE(end_the_hires()) << log();
  EXPECT_EQ(send("till", "/tip", "tip", {{"hire_id", "tip"}, {"cents", 200}}), 201);
  expect_removed_data_to_stay_removed();
  expect_calls_to_keep_their_keys();

  eventually([&] { return payloads("BOOKS", "books.hires").size() >= 5; });
  std::vector<std::string> booked;
  for (const auto& copy : payloads("BOOKS", "books.hires")) booked.push_back(nlohmann::json::parse(copy).at("hire_id"));
  EXPECT_THAT(booked, ::testing::UnorderedElementsAre("archived", "erased", "parked", "unknown", "waiting"));
  expect_saga_states(tracker, {{"archived", "COMPLETED"},
                               {"erased", "COMPLETED"},
                               {"owed", "CANCELLED"},
                               {"parked", "COMPLETED"},
                               {"refused", "CANCELLED"},
                               {"timer", "CANCELLED"},
                               {"unknown", "COMPLETED"},
                               {"waiting", "COMPLETED"}});
}

}  // namespace
}  // namespace quadrille
