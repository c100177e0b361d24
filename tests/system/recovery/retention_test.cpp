#include "core/envelope.hpp"
#include "replay/archive/archive.hpp"
#include "system/recovery/post_system.hpp"

#include <future>

namespace quadrille {
namespace {

class EventRetention : public PostSystem {
 protected:
  void SetUp() override {
    open_post({.services = {dev::tracker_service(binaries(), folder_.path())}});
    ASSERT_FALSE(nats("STREAM.CREATE.CARRIER", {{"name", "CARRIER"}, {"subjects", {"carrier.>"}}}).contains("error"));
    launch("depot");
    launch("front");
  }
  void place(const std::string& order) { ASSERT_EQ(command("Order", {{"order_id", order}}), 201); }
  /// Forty days pass, in which the stream and the inboxes forget all that has happened.
  void grow_old() {
    for (const auto* name : {"depot", "front"})
      ASSERT_TRUE(has(name, "outbox", 0) && has(name, "waiting WHERE NOT stuck", 0));
    empty_stream();
    for (const auto* name : {"depot", "front"})
      sql("UPDATE quadrille.events SET recorded_at = recorded_at - interval '40 days'; "
          "UPDATE quadrille.arrivals SET arrived_at = arrived_at - interval '40 days'; "
          "UPDATE quadrille.calls SET started_at = started_at - interval '40 days'; DELETE FROM quadrille.inbox",
          name);
    nats("STREAM.PURGE.CARRIER");
  }
  std::vector<std::string> expiring(const std::vector<std::string>& arguments = {"--apply"}) {
    auto all = on_deployment({"archive", "expire"}, arguments);
    all.insert(all.end(), {"--days", "30", "--folder", archives()});
    return all;
  }
  std::filesystem::path archives() { return folder_.path() / "archives"; }
  std::string keys(const std::string& table, const std::string& participant) {
    return sql("SELECT string_agg(DISTINCT key, ', ') FROM quadrille." + table + " WHERE category <> 'supervision'",
               participant);
  }
};

TEST_F(EventRetention, ArchivesEndedSagasAndALateDuplicateHasNoEffect) {
  fail("Pack in flight");
  fail("Thank pending");
  for (const auto* order : {"done", "in flight", "pending", "revived"}) place(order);
  ASSERT_TRUE(thanked(2));
  ASSERT_TRUE(has("depot", "waiting WHERE stuck", 2));
  const auto saga = saga_of("done");
  grow_old();
  ASSERT_EQ(command("Rate", {{"order_id", "revived"}}), 201);
  place("young");
  ASSERT_TRUE(thanked(3));
  halt("depot");
  copy_database("depot", "backup");
  launch("depot");

  EXPECT_THAT(output_of(0, expiring({})), HasSubstr("front: aggregates: 1, events: 2"));
  std::ofstream(archives()) << "not a folder";
  output_of(2, expiring());
  EXPECT_EQ(keys("events", "front"), "done, in flight, pending, revived, young");
  std::filesystem::remove(archives());
  EXPECT_THAT(output_of(0, expiring()), HasSubstr("2 old sagas stay"));
  EXPECT_EQ(keys("events", "front"), "in flight, pending, revived, young");
  EXPECT_EQ(keys("events", "depot"), "pending, revived, young");
  EXPECT_EQ(keys("applied", "front"), "pending, revived, young");
  EXPECT_EQ(keys("applied", "depot"), "pending, revived, young");
  EXPECT_EQ(count("arrivals WHERE saga_id = '" + saga + "'", "depot"), 0);
  EXPECT_EQ(count("arrivals", "depot"), 3) << "of the pending and the young order, and of the rating";
  EXPECT_EQ(count("calls WHERE saga_id = '" + saga + "'", "depot"), 0);

  const auto file = std::filesystem::directory_iterator(archives())->path().string();
  EXPECT_THAT(output_of(0, {"replay", "--saga", "done", "--archive", file}), HasSubstr("Thanked"));
  EXPECT_THAT(output_of(0, {"debug", "done", "--archive", file}), HasSubstr("Closed"));

  // This order makes Pack known as a step that calls outside, which starts before its message is claimed.
  place("warm");
  ASSERT_TRUE(thanked(3));
  const auto calls_before = calls().size();
  const auto broker = jetstream::connect({.url = system_->nats().url()});
  for (const auto& event : archive::Archive(file).saga(saga)) {
    auto duplicate = to_message(event);
    duplicate.headers["Nats-Msg-Id"] += "-again";  // the broker's duplicate window is long over
    ASSERT_EQ(broker->publish(std::span(&duplicate, 1)).at(0), Published::stored);
  }
  EXPECT_THAT(output_of(0, expiring()), HasSubstr("front: aggregates: 0"));  // it waits for their delivery
  EXPECT_EQ(calls().size(), calls_before);
  EXPECT_EQ(keys("events", "depot"), "pending, revived, warm, young");
  EXPECT_EQ(count("waiting WHERE NOT stuck AND consumer = 'depot'", "depot"), 0);

  // Neither those copies in the stream nor the archive look like lost events.
  halt("depot");
  copy_database("backup", "depot");
  output_of(0, on_deployment({"recover"}, {"--apply", "--accept", "--archive", file}));
  EXPECT_EQ(keys("events", "front"), "in flight, pending, revived, warm, young");
  EXPECT_EQ(keys("applied", "depot"), "pending, revived, warm, young");
  halt("front");
  launch("front");
}

TEST_F(EventRetention, KeepsTheOrderOfAKeyThatIsUsedAgainOrWasHalfRemoved) {
  for (const auto* order : {"reused", "half removed"}) place(order);
  ASSERT_TRUE(thanked(2));
  grow_old();
  place("young");
  ASSERT_TRUE(thanked(3));
  // Commands have died between the commits of two databases. One aggregate has been continued since.
  sql("INSERT INTO quadrille.expiring VALUES ('front', 'gone', 2)", "front");
  sql("INSERT INTO quadrille.applied VALUES ('depot', 'front', 'gone', 2)", "depot");
  sql("INSERT INTO quadrille.expiring VALUES ('front', 'half removed', 2)", "front");
  sql("DELETE FROM quadrille.applied WHERE key = 'half removed'", "depot");
  ASSERT_EQ(command("Rate", {{"order_id", "half removed"}}), 201);
  ASSERT_TRUE(has("depot", "waiting WHERE key = 'half removed'"));
  output_of(0, expiring());
  EXPECT_TRUE(has("depot", "applied WHERE key = 'half removed' AND version = 3"));
  EXPECT_EQ(count("applied WHERE key = 'gone'", "depot"), 0);

  for (const auto* name : {"depot", "front"})
    sql("DELETE FROM quadrille.archived_keys WHERE fingerprint = quadrille.fingerprint('reused')", name);
  place("reused");
  EXPECT_TRUE(has("depot", "events WHERE key = 'reused' AND type = 'post.Thanked' AND version = 2"));
  // An erasure publishes events again that are nearly as old as max_age.
  EXPECT_THAT(output_of(2, on_deployment({"archive", "expire"}, {"--days", "10", "--folder", archives()})),
              HasSubstr("twice the max_age"));
  edit_stream({{"max_age", 0}});
  EXPECT_THAT(output_of(2, expiring()), HasSubstr("max_age of stream EVT"));
}

TEST_F(EventRetention, RefusesWorkForAnArchivedKey) {
  place("done");
  ASSERT_TRUE(thanked(1));
  auto late = to_event(messages_in("EVT").front());
  grow_old();
  place("young");
  ASSERT_TRUE(thanked(2));
  output_of(0, expiring());
  const auto calls_before = calls().size();
  // Years pass for every date that the table may have.
  for (const auto* name : {"depot", "front"})
    sql("DO $$ DECLARE c text; BEGIN FOR c IN SELECT column_name FROM information_schema.columns WHERE table_name = "
        "'archived_keys' AND data_type = 'date' LOOP EXECUTE format('UPDATE quadrille.archived_keys SET %I = %I - "
        "9999', "
        "c, c); END LOOP; END $$",
        name);
  output_of(0, expiring());

  EXPECT_EQ(command("Order", {{"order_id", "done"}}), 422);
  EXPECT_EQ(command("Rate", {{"order_id", "done"}}), 422);
  ASSERT_EQ(keys("events", "front"), "young");
  late.id = new_uuid();
  late.saga_id = new_uuid();
  publish(*jetstream::connect({.url = system_->nats().url()}), late);
  EXPECT_TRUE(has("depot", "waiting WHERE stuck AND reason LIKE '%is archived; use a new key%'"));
  EXPECT_EQ(calls().size(), calls_before);
  EXPECT_EQ(count("calls WHERE aggregate = 'done'", "front") + count("deadlines", "front"), 0);
  place("next");
  EXPECT_TRUE(thanked(2));
}

TEST_F(EventRetention, KeepsAKeyInAllDatabasesWhileAStepRunsOnItInOne) {
  place("busy");
  ASSERT_TRUE(thanked(1));
  grow_old();
  place("young");
  ASSERT_TRUE(thanked(2));
  ASSERT_TRUE(has("front", "applied WHERE version = 2", 2));  // the slow step would hold a message up
  fail("slow");
  auto rating = std::async(std::launch::async, [this] { return command("Rate", {{"order_id", "busy"}}); });
  EXPECT_TRUE(has("front", "attempts WHERE key = 'busy'"));
  output_of(0, expiring());
  mend("slow");
  EXPECT_EQ(rating.get(), 201);
  EXPECT_EQ(keys("events", "front"), "busy, young");
  EXPECT_EQ(keys("events", "depot"), "busy, young");
}

TEST_F(EventRetention, LeavesNoValueThatErasureCannotFind) {
  const std::string email = "zelda.planted@example.com";
  nlohmann::json order{{"order_id", "own"}, {"customer_id", "c-1"}, {"email", email}};
  const auto in_tracker = [&] {
    return sql("SELECT count(*) FROM tracker_1.trail WHERE position('" + email + "' IN events) > 0", "tracker") != "0";
  };
  launch("tracker");
  fail("Pack own");
  ASSERT_EQ(command("Order", order), 201);
  ASSERT_TRUE(has("depot", "waiting WHERE stuck"));
  mend("Pack own");
  order["note"] = "edited";
  std::ofstream(folder_.path() / "edit.json") << order;
  output_of(0, {"parked", "retry", "--nats-url", system_->nats().url(), "--participant", "depot", "--message",
                sql("SELECT message_id FROM quadrille.waiting WHERE stuck", "depot"), "--payload",
                folder_.path() / "edit.json", "--why", "asked by " + email});
  ASSERT_TRUE(thanked(1));
  ASSERT_TRUE(in_time(in_tracker));
  const auto saga = saga_of("own");
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);  // a later saga without a reference
  grow_old();
  place("young");
  ASSERT_TRUE(thanked(2));
  ASSERT_TRUE(has("depot", "outbox", 0));
  halt("depot");
  copy_database("depot", "backup");
  launch("depot");
  output_of(0, expiring());
  ASSERT_EQ(keys("events", "front"), "young");
  for (const auto* name : {"depot", "front"}) {
    EXPECT_EQ(count("step_records WHERE saga_id = '" + saga + "'", name), 0);
    sql("DELETE FROM quadrille.step_records", name);
  }
  const auto with_value = "audit WHERE why LIKE '%" + email + "' OR position('" + email + "' IN original) > 0";
  EXPECT_EQ(count(with_value, "depot"), 1);

  EXPECT_THAT(
      output_of(1, on_deployment({"erase"}, {"--reference", "customer_id=c-1", "--apply", "--why", "request 4711"})),
      HasSubstr("key young: its calls"));
  EXPECT_EQ(count(with_value, "depot"), 0);
  EXPECT_EQ(count("audit WHERE act = 'erase:customer_id=c-1'", "depot"), 2);
  EXPECT_TRUE(eventually([&] { return !in_tracker(); }));

  // No event in this backup has the reference.
  halt("depot");
  copy_database("backup", "depot");
  output_of(0, on_deployment({"recover"}, {"--apply", "--accept"}));
  EXPECT_EQ(count(with_value, "depot"), 0);
  EXPECT_EQ(count("events WHERE position('" + email + "' IN payload) > 0", "depot"), 0);
}

TEST_F(EventRetention, ErasureFindsWhatAnArchivedSagaHasLeftInAnotherAggregate) {
  ASSERT_EQ(command("Order", {{"order_id", "own"}, {"customer_id", "c-1"}, {"email", "zelda@example.com"}}), 201);
  nlohmann::json with_guest{{"order_id", "with a guest"}, {"customer_id", "c-2"}, {"email", "yuri@example.com"}};
  with_guest["guests"] = {{{"customer_id", "c-1"}, {"email", "zelda@example.com"}}};
  ASSERT_EQ(command("Order", with_guest), 201);
  ASSERT_TRUE(thanked(2));
  grow_old();
  // The depot has keys of its own, and timers of other sagas keep its aggregates.
  sql("UPDATE quadrille.events SET key = 'parcel ' || key; INSERT INTO quadrille.deadlines (id, step, key, saga_id, "
      "causation_id, hops, traceparent, due_at) SELECT id, 'Thank', key, 'other', '', 1, '', now() + interval '1 year' "
      "FROM quadrille.events WHERE version = 1",
      "depot");
  place("young");
  ASSERT_TRUE(thanked(3));
  // A reference with another name does not tell whose the value is.
  edit_contracts("key = true", "key = true, (quadrille.v1.field).pii = INDIRECT", "depot.proto");
  EXPECT_THAT(output_of(0, expiring({})), HasSubstr("front: aggregates: 0"));
  edit_contracts("tests", "others", "depot.proto");
  output_of(0, expiring());
  EXPECT_EQ(keys("events", "front"), "with a guest, young");
  EXPECT_EQ(count("archived_sagas WHERE kept_until = 'infinity'", "front"), 1);

  output_of(0, on_deployment({"erase"}, {"--reference", "customer_id=c-1", "--apply", "--why", "request 4711"}));
  EXPECT_EQ(count("events WHERE position('zelda@' IN payload) > 0", "depot"), 0);
  EXPECT_EQ(count("events WHERE position('yuri@' IN payload) > 0", "depot"), 1);

  sql("DELETE FROM quadrille.deadlines", "depot");
  sql("UPDATE quadrille.events SET recorded_at = now() - interval '40 days' WHERE category = 'supervision'", "depot");
  output_of(0, expiring());
  EXPECT_EQ(keys("events", "depot"), "parcel with a guest, young");  // the front has noted its erasure just now
  EXPECT_EQ(count("archived_sagas WHERE kept_until = 'infinity'", "front"), 0);
}

TEST_F(EventRetention, KeepsASagaWithoutAReferenceThatLeavesAValueBehind) {
  ASSERT_EQ(command("Order", {{"order_id", "nobody's"}, {"email", "zelda@example.com"}}), 201);
  nlohmann::json with_guest{{"order_id", "with a guest"}, {"email", "yuri@example.com"}};
  with_guest["guests"] = {{{"customer_id", "c-1"}}};
  ASSERT_EQ(command("Order", with_guest), 201);
  place("without a value");
  ASSERT_TRUE(thanked(3));
  grow_old();
  sql("UPDATE quadrille.events SET key = 'parcel ' || key", "depot");
  place("young");
  ASSERT_TRUE(thanked(4));
  edit_contracts(R"(context: "depot")", R"(context: "depot", shared: true)", "depot.proto");
  output_of(0, expiring());
  EXPECT_EQ(keys("events", "front"), "nobody's, with a guest, young");
}

TEST_F(EventRetention, ErasureAsksAboutAnArchivedSagaWithoutAReference) {
  launch("tracker");
  fail("Pack own");
  ASSERT_EQ(command("Order", {{"order_id", "own"}, {"email", "zelda@example.com"}}), 201);
  ASSERT_TRUE(has("depot", "waiting WHERE stuck"));
  mend("Pack own");
  output_of(0, {"parked", "retry", "--nats-url", system_->nats().url(), "--participant", "depot", "--message",
                sql("SELECT message_id FROM quadrille.waiting WHERE stuck", "depot"), "--why", "zelda@example.com"});
  const auto in_tracker = [&] {
    return sql("SELECT count(*) FROM tracker_1.trail WHERE position('zelda@' IN events) > 0", "tracker") != "0";
  };
  ASSERT_TRUE(thanked(1) && in_time(in_tracker));
  const auto saga = saga_of("own");
  grow_old();
  ASSERT_EQ(command("Order", {{"order_id", "young"}, {"customer_id", "c-1"}}), 201);
  ASSERT_TRUE(thanked(2));
  output_of(0, expiring());
  ASSERT_EQ(keys("events", "front"), "young");
  EXPECT_EQ(count("archived_sagas WHERE kept_until = 'infinity'", "front"), 1);

  auto erasing = on_deployment({"erase"}, {"--reference", "customer_id=c-1"});
  EXPECT_THAT(output_of(1, erasing), HasSubstr(saga + ", archived"));
  erasing.insert(erasing.end(), {"--saga", "own", "--apply", "--why", "request 4711"});
  output_of(0, erasing);
  ASSERT_EQ(count("audit WHERE why LIKE 'zelda@%'", "depot"), 0);
  EXPECT_TRUE(eventually([&] { return !in_tracker(); }));
}

TEST_F(EventRetention, RunsAParkedEventThatIsOlderThanTheLastExpiry) {
  place("model");
  ASSERT_TRUE(thanked(1));
  auto old = to_event(messages_in("EVT").front());
  old.id = new_uuid();
  old.saga_id = new_uuid();
  old.version = 3;
  old.recorded_at -= std::chrono::days(40);
  fail("Pack model");
  publish(*jetstream::connect({.url = system_->nats().url()}), old);
  ASSERT_TRUE(has("depot", "waiting WHERE stuck"));
  output_of(0, expiring());
  sql("DELETE FROM quadrille.inbox", "depot");
  mend("Pack model");
  output_of(0, {"parked", "retry", "--nats-url", system_->nats().url(), "--participant", "depot", "--message", old.id,
                "--why", "mended"});
  EXPECT_TRUE(has("depot", "events WHERE type = 'post.Packed'", 2));
}

TEST_F(EventRetention, KeepsAggregatesThatOutliveTheirSagas) {
  ASSERT_EQ(command("Rate", {{"order_id", "without a saga"}}), 201);
  place("idle");
  ASSERT_TRUE(thanked(1));
  grow_old();
  place("young");
  ASSERT_TRUE(thanked(2));
  EXPECT_THAT(output_of(0, expiring({})), HasSubstr("front: aggregates: 1,"));

  declare_front_shared();
  EXPECT_THAT(output_of(0, expiring()), HasSubstr("may be needed again"));
  EXPECT_EQ(keys("events", "front"), "idle, without a saga, young");
  EXPECT_EQ(keys("events", "depot"), "idle, young");
}

TEST_F(EventRetention, KeepsASagaThatHasStartedAgainUnderItsId) {
  ASSERT_EQ(command("Order", {{"order_id", "renewed"}, {"customer_id", "c-1"}}), 201);
  ASSERT_TRUE(thanked(1));
  grow_old();
  place("young");
  ASSERT_TRUE(thanked(2));
  edit_contracts("role: END_DONE }", R"(role: END_DONE }, role: { saga: "parcel", role: START })");
  EXPECT_THAT(output_of(1, on_deployment({"erase"}, {"--reference", "customer_id=c-1"})), HasSubstr("is in flight"));
  output_of(0, expiring());
  EXPECT_EQ(keys("events", "front"), "renewed, young");
}

TEST_F(EventRetention, WorksAfterTheNumberOfStreamsWasRaised) {
  place("done");
  ASSERT_TRUE(thanked(1));
  grow_old();
  add_stream();
  place("young");
  ASSERT_TRUE(thanked(2));
  ASSERT_TRUE(in_time([&] { return nats("STREAM.INFO.EVT")["state"]["messages"] == 4; }));
  nats("STREAM.PURGE.EVT", {{"keep", 1}});
  output_of(0, expiring());
  EXPECT_EQ(keys("events", "front"), "young");
}

TEST_F(EventRetention, RefusesWhileAStoppedParticipantHasMissedEvents) {
  ASSERT_TRUE(in_time([&] { return count("checkpoints", "depot") > 0; }));
  halt("depot");
  place("missed");
  ASSERT_TRUE(has("front", "outbox", 0));
  sql("UPDATE quadrille.events SET recorded_at = recorded_at - interval '20 days'", "front");
  nats("STREAM.PURGE.EVT");
  EXPECT_THAT(output_of(2, on_deployment({"archive", "expire"}, {"--apply", "--days", "15", "--folder", archives()})),
              HasSubstr("depot may have missed messages"));
  EXPECT_EQ(count("identity WHERE expired_before = '1970-01-01'", "depot"), 1);
}

}  // namespace
}  // namespace quadrille
