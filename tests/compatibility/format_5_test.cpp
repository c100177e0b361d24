// The data and the program of format 5: refused and postponed calls, a waiting refund, orchestrated sagas and an
// interrupted erasure.
#include "compatibility/card_provider.hpp"
#include "compatibility/released_system.hpp"

#include <algorithm>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

const std::vector<std::string> florist_services{"shop", "till", "greenhouse", "planner", "crew"};

/// Returns the latest request with which the release has charged each order.
std::map<std::string, CardProvider::Request> stored_charges() {
  std::map<std::string, CardProvider::Request> charges;
  std::ifstream lines(released(5, "provider.txt"));
  CardProvider::Request request;
  for (int status = 0; lines >> request.key >> status >> request.path >> request.body;)
    if (request.path == "/charges") charges[nlohmann::json::parse(request.body).at("order")] = request;
  return charges;
}

TEST(ReleasedFloristFiles, ArchiveOpens) {
  const auto archive = released(5, "florist.qarc");
  output_of(tool({"archive", "verify", archive}));
  EXPECT_EQ(std::ranges::count(output_of(tool({"archive", "read", archive})), '\n'), 50);
  EXPECT_THAT(output_of(tool({"replay", "bound", "--archive", archive})), HasSubstr("Completed"));
}

class ReleasedFlorist : public ReleasedSystem {
 protected:
  ReleasedFlorist() : ReleasedSystem(5) {
    for (const auto& name : florist_services) {
      restore_participant(name);
      sql(name,
          "UPDATE quadrille.calls SET expires_at = now() + interval '1 day' WHERE expires_at IS NOT NULL;"
          "UPDATE quadrille.calls SET first_sent_at = now(); UPDATE quadrille.attempts SET expires_at = now()");
    }
    std::ofstream(permit_) << "pending\n";
    std::ofstream(token_) << std::string(32, 't');
  }

  void migrate_florist(const std::string& name) {
    migrate(name, {"--participant", name, "--migrations", released(5, "program/migrations")});
  }

  static void rerun_florist_case(const std::string& file, const std::vector<std::string>& names,
                                 const std::string& program) {
    std::vector<std::string> arguments{binaries() / "quadrille", "case", "run", "--strict", released(5, file)};
    for (const auto& name : names)
      arguments.push_back(std::string("--participant=").append(name).append("=" + program));
    output_of(run(arguments, {{"QUADRILLE_WRAPPING", "150"}}));
  }

  void end_the_orders() {
    for (const auto* key : {"rekeyed", "paused", "bud", "thorny"})
      ASSERT_TRUE(records("shop", key, "Completed")) << key;
    EXPECT_EQ(events("till", "held") + events("till", "refused"), "") << "a step ran without an operator";
    ASSERT_TRUE(retry_parked("till"));
    ASSERT_TRUE(records("shop", "refused", "Completed"));
    ASSERT_TRUE(records("shop", "held", "Cancelled"));
    EXPECT_EQ(events("till", "held"), "florist.Charged\nflorist.Refunded\n");
  }

  void end_the_weddings(const std::string& tracker) {
    ASSERT_TRUE(becomes_ready(tracker));
    output_of(tool({"saga", "cancel", "rain", "--why", "it rains", "--tracker", tracker, "--token-file", token_}));
    ASSERT_TRUE(records("planner", "rain", "PlannerCancelled"));
    std::ofstream(permit_) << "granted\n";
    ASSERT_TRUE(retry_parked("crew"));
    ASSERT_TRUE(records("planner", "arch", "PlannerCompleted"));
    EXPECT_EQ(events("crew", "rain"), "wedding.Lent\nwedding.Lowered\nwedding.Fetched\n");
    EXPECT_EQ(sql("crew", "SELECT total - held FROM quadrille.quantities"), "80\n");
  }

  void expect_a_new_key_only_for_the_refused_charge() const {
    using ::testing::_;
    using ::testing::FieldsAre;
    const auto stored = stored_charges();
    const auto& refused = stored.at("refused");
    const auto refund = "/charges/ch_" + stored.at("held").key.substr(0, 8) + "/refunds";
    const auto received = cards_.requests();
    EXPECT_THAT(std::set(received.begin(), received.end()),
                ::testing::UnorderedElementsAre(stored.at("rekeyed"), stored.at("paused"),
                                                FieldsAre(::testing::Ne(refused.key), refused.path, refused.body),
                                                FieldsAre(_, refund, "metadata%5Border%5D=held")));
    const auto listed = output_of(tool({"calls", "list", "--nats-url", nats_url(), "--format", "json"}));
    for (const auto& [order, charge] : stored) EXPECT_THAT(listed, ::testing::Not(HasSubstr(charge.key))) << order;
  }

  void finish_the_erasure() {
    std::vector<std::string> erase{"erase",          released(5, "program/contracts"), "--nats-url",
                                   nats_url(),       "--reference=buyer_id=b-erased",  "--apply",
                                   "--why=request 1"};
    for (const auto& name : florist_services) erase.push_back("--database-url=" + owner_url(name));
    output_of(tool(erase));
    EXPECT_EQ(sql("shop",
                  "SELECT type FROM quadrille.events WHERE position('erased@example.org' IN payload) > 0 "
                  "UNION ALL SELECT reference FROM quadrille.erasure_evidence"),
              "");
    EXPECT_THAT(payloads("EVT", "evt.>"), ::testing::Each(::testing::Not(HasSubstr("erased@example.org"))));
  }

  /// Returns the keys and reasons of the orders on all pages.
  [[nodiscard]] std::string orders_that_are(const std::string& status) const {
    std::string orders;
    for (auto path = "/orders?limit=4&status=" + status; !path.empty();) {
      const auto page = get_json("shop", path);
      for (const auto& row : page.at("items"))
        orders += row.value("order_id", "") + ":" + row.value("reason", "") + ";";
      path = page.value("next", "");
    }
    return orders;
  }

  CardProvider cards_;
  const std::filesystem::path permit_ = folder() / "permit";
  const std::filesystem::path token_ = folder() / "token";

 private:
  bool retry_parked(const std::string& name) {
    output_of(tool({"parked", "retry", "--participant", name, "--all", "--class", "business", "--why",
                    "the cause is gone", "--nats-url", nats_url()}));
    return eventually([&] {
      return sql(name, "UPDATE quadrille.waiting SET due_at = now() WHERE due_at > now(); TABLE quadrille.waiting")
          .empty();
    });
  }

  std::string events(const std::string& name, const std::string& key) {
    return sql(name, "SELECT type FROM quadrille.events WHERE key = '" + key +
                         "' AND category <> 'supervision' ORDER BY version");
  }
};

TEST_F(ReleasedFlorist, MigratesWithoutChangingRows) {
  const auto rows = select_rows({{"attempts", "key, job, starts, crashes, blame"},
                                 {"audit", "at, erasure"},
                                 {"calls", "saga_id, name, step, request, answer, answer_type, first_sent_at"},
                                 {"deadlines", "id, step, key, due_at"},
                                 {"erasure_evidence", "reference, event_id, erased_values"},
                                 {"events", "id, type, category, key, version, saga_id, payload"},
                                 {"quantities", "resource, total, held"},
                                 {"step_records", "saga_id, record"},
                                 {"waiting", "message_id, key, version, state, due_at"}});
  for (const auto& name : florist_services) {
    const auto before = sql(name, rows);
    ASSERT_NE(before, "");
    migrate_florist(name);
    EXPECT_EQ(sql(name, rows), before) << name;
  }
  const auto charges = stored_charges();
  EXPECT_THAT(output_of(tool({"calls", "list", "--participant", "till", "--format", "json", "--database-url",
                              service_url("till")})),
              ::testing::AllOf(HasSubstr(charges.at("held").key), HasSubstr(charges.at("rekeyed").key)));
}

TEST_F(ReleasedFlorist, ProgramRerunsItsCasesAndEndsTheEightSagasInFlight) {
  const auto programs = released_programs();
  rerun_florist_case("short.case", {"shop", "till", "greenhouse"}, programs / "florist");
  rerun_florist_case("june.case", {"planner", "crew"}, programs / "florist");

  for (const auto& name : florist_services) migrate_florist(name);
  restore_jetstream();
  EXPECT_EQ(payloads("EVT", "evt.>").size(), 50U);
  const auto tracker = restore_and_start_tracker({"--token-file", token_, "--operator-nats-url", nats_url()});
  ASSERT_NO_FATAL_FAILURE(start_with_settings(
      programs / "florist", florist_services,
      {{"QUADRILLE_CARDS_URL", cards_.url()}, {"QUADRILLE_PERMIT_FILE", permit_}, {"QUADRILLE_WRAPPING", "150"}}))
      << log();
  ASSERT_NO_FATAL_FAILURE(end_the_orders()) << log();
  expect_a_new_key_only_for_the_refused_charge();
  ASSERT_NO_FATAL_FAILURE(end_the_weddings(tracker)) << log();
  finish_the_erasure();
  EXPECT_EQ(send("shop", "/order", "empty", {{"order_id", "empty"}, {"cents", 100}}), 422);
  EXPECT_EQ(orders_that_are("bound"), "bound:;bud:;erased:;paused:;refused:;rekeyed:;thorny:;");
  EXPECT_EQ(orders_that_are("cancelled"), "declined:card declined;held:timed out;short:no orchid;");
  EXPECT_EQ(orders_that_are("open"), "");
  EXPECT_EQ(result_of_saga("shop", "short").at("data").at("reason"), "no orchid");
  EXPECT_THAT(result_of_saga("planner", "arch").dump(), ::testing::Not(HasSubstr("wedding_id")))
      << "its edge names no field of the end event";
  EXPECT_EQ(get_json("greenhouse", "/cuts/bound").at("total"), 7);
  EXPECT_EQ(sql("greenhouse", "TABLE beds ORDER BY 1"), "fern|86\norchid|0\nrose|65\n");
  EXPECT_EQ(sql("shop", "SELECT key FROM quadrille.deadlines"), "");
  std::map<std::string, std::string> ends;
  for (const auto* key : {"arch", "bound", "bud", "erased", "june", "paused", "refused", "rekeyed", "thorny"})
    ends[key] = "COMPLETED";
  for (const auto* key : {"declined", "held", "rain", "short"}) ends[key] = "CANCELLED";
  expect_saga_states(tracker, ends);
}

}  // namespace
}  // namespace quadrille
