#include "system/recovery/planted_value.hpp"

namespace quadrille {
namespace {

class ErasureAfterRestore : public PlantedValue {
 protected:
  void SetUp() override {
    open_post();
    launch("depot");
    launch("front");
  }
  /// The second run has only the review item to go by.
  void expect_erasure_to_be_repeated() {
    for (int run = 0; run < 2; ++run)
      EXPECT_THAT(output_of(1, on_deployment({"recover"}, {"--apply"})),
                  HasSubstr("repeat `quadrille erase --reference customer_id=c-1`"));
    halt("depot");
    launch("depot");
    EXPECT_THAT(output_of(0, on_deployment({"recover"}, {"--apply", "--accept"})),
                ::testing::AllOf(HasSubstr("accepted 1 items"), HasSubstr("erased values may remain")));
    output_of(0, erasing());
    EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  }
};

TEST_F(ErasureAfterRestore, NoSnapshotOrRestoredStreamKeepsAValue) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  auto original = messages_in("EVT").front();
  output_of(0, erasing());
  const auto save_snapshot = [&](const std::string& pause) {
    sql("UPDATE quadrille.snapshot_pauses SET until = now() + interval '" + pause +
            "'; INSERT INTO "
            "quadrille.snapshots VALUES ('front', 'own', 1, 'unused', 'state')",
        "front");
    return count("snapshots", "front");
  };
  EXPECT_EQ(save_snapshot("1 hour"), 0);
  EXPECT_EQ(save_snapshot("-1 hour"), 1);

  original.headers["Nats-Msg-Id"] += "-restored";
  const auto broker = jetstream::connect({.url = system_->nats().url()});
  ASSERT_EQ(broker->publish(std::span(&original, 1)).at(0), Published::stored);
  ASSERT_EQ(command("Order", order_of("later", "c-1", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  const auto before = places_of(bystander);
  EXPECT_THAT(output_of(1, on_deployment({"recover"}, {})), HasSubstr("stream: has values that were erased"));
  output_of(0, on_deployment({"recover"}, {"--apply"}));
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  EXPECT_EQ(places_of(bystander), before) << "the person's later saga stays";

  // This time a step has handled the restored message, as after the restore of its database.
  original.headers["Nats-Msg-Id"] += "-again";
  ASSERT_EQ(broker->publish(std::span(&original, 1)).at(0), Published::stored);
  sql("UPDATE quadrille.calls SET request = '" + std::string(planted) + "', started_at = now() WHERE aggregate = 'own'",
      "depot");
  expect_erasure_to_be_repeated();
}

TEST_F(ErasureAfterRestore, NamesASagaThatHasCopiedAValueFromARestoredAggregate) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  const auto backup = sql("SELECT payload FROM quadrille.events WHERE type = 'post.Ordered'", "front");
  output_of(0, erasing());
  halt("front");
  sql("UPDATE quadrille.events SET payload = '" + backup + "' WHERE type = 'post.Ordered'", "front");
  launch("front");
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);
  expect_erasure_to_be_repeated();
}

TEST_F(ErasureAfterRestore, NamesTheCopyOfAShortValueOnceAndNoOtherCustomer) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", "Zelda")), 201);
  ASSERT_TRUE(thanked(1));
  const auto backup = sql("SELECT payload FROM quadrille.events WHERE type = 'post.Ordered'", "front");
  auto original = messages_in("EVT").front();
  output_of(0, erasing());
  halt("front");
  sql("UPDATE quadrille.events SET payload = '" + backup + "' WHERE type = 'post.Ordered'", "front");
  launch("front");
  original.headers["Nats-Msg-Id"] += "-restored";
  ASSERT_EQ(jetstream::connect({.url = system_->nats().url()})->publish(std::span(&original, 1)).at(0),
            Published::stored);
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);
  ASSERT_EQ(command("Order", order_of("other", "c-2", "Zelda")), 201);
  const auto rating = sql("SELECT saga_id FROM quadrille.events WHERE type = 'post.Rated'", "front");
  EXPECT_THAT(output_of(1, on_deployment({"recover"}, {"--apply"})),
              ::testing::AllOf(HasSubstr(rating), ::testing::Not(HasSubstr(saga_of("other")))));
  output_of(0, on_deployment({"recover"}, {"--apply", "--accept"}));
}

TEST_F(ErasureAfterRestore, FinishesAnErasureThatABackupHasOnlyTheDecisionOf) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  output_of(0, erasing());
  halt("depot");
  sql("UPDATE quadrille.calls SET request = '" + std::string(planted) +
          "'; UPDATE quadrille.identity SET lost_commits = true",
      "depot");
  EXPECT_THAT(output_of(0, on_deployment({"recover"}, {"--apply", "--accept"})),
              HasSubstr("depot: erased values again"));
  EXPECT_EQ(count("calls WHERE request <> ''", "depot"), 0);
}

TEST_F(ErasureAfterRestore, RecoveryKeepsWhatWasRecordedAfterTheErasure) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  const auto saga = saga_of("own");
  output_of(0, erasing());
  // The customer returns, under the same saga id.
  ASSERT_EQ(command("Order", order_of("later", "c-1", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  const auto later = saga_of("later");
  for (const auto* name : {"depot", "front"})
    for (const std::string table : {"events", "arrivals", "step_records"})
      sql("UPDATE quadrille." + table + " SET saga_id = '" + saga + "' WHERE saga_id = '" + later + "'", name);
  sql("DELETE FROM quadrille.audit", "depot");
  const auto before = places_of(bystander);
  // No event has an erased value, but a pending message of the restored database may have had one.
  EXPECT_THAT(output_of(1, on_deployment({"recover"}, {"--apply"})), HasSubstr("review erasure of saga " + saga));
  output_of(0, on_deployment({"recover"}, {"--apply", "--accept"}));
  EXPECT_EQ(places_of(bystander), before);
}

}  // namespace
}  // namespace quadrille
