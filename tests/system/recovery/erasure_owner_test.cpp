#include "operations/recover/catch_up.hpp"
#include "system/recovery/planted_value.hpp"

namespace quadrille {
namespace {

/// Which sagas and values count as the person's.
class ErasureOwner : public PlantedValue {
 protected:
  void SetUp() override {
    open_post();
    launch("depot");
    launch("front");
  }
  void place_with_guest(const std::string& email_of_customer) {
    auto order = order_of("with a guest", "c-2", email_of_customer);
    order["guests"] = {{{"customer_id", "c-1"}, {"email", planted}}};
    ASSERT_EQ(command("Order", order), 201);
    ASSERT_TRUE(thanked(1));
  }
  std::vector<std::string> erasing_with(const std::vector<std::string>& more, bool apply = true) {
    auto arguments = erasing(apply);
    arguments.insert(arguments.end(), more.begin(), more.end());
    return arguments;
  }
};

TEST_F(ErasureOwner, ErasesTheCallsOfDeclinedCommandsUnlessTheyAreAnothers) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", "old@example.com")), 201);
  ASSERT_TRUE(thanked(1));
  const std::string other_address = "zelda.new@example.com";
  for (auto order : {order_of("never placed", "c-1", planted), order_of("own", "", other_address),
                     order_of("own", "c-2", bystander)}) {
    order["note"] = "decline";
    ASSERT_EQ(command("Order", order), 422);
  }
  EXPECT_THAT(output_of(1, erasing()), ::testing::HasSubstr("has an open call"));
  const auto nats_url = system_->nats().url();
  const auto listed =
      nlohmann::json::parse(output_of(0, {"calls", "list", "--format", "json", "--nats-url", nats_url}));
  ASSERT_EQ(listed.size(), 3U) << listed;
  for (const auto& call : listed)
    output_of(0, {"calls", "settle", call.at("key"), "--dismiss", "--why", "declined", "--nats-url", nats_url});
  output_of(0, erasing());
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  EXPECT_THAT(places_of(other_address), ::testing::IsEmpty());
  EXPECT_THAT(places_of(bystander), ::testing::Contains("front quadrille.calls"));

  sql("UPDATE quadrille.calls SET expires_at = now() - interval '1 hour'", "front");
  EXPECT_TRUE(has("front", "calls WHERE request <> ''", 0));
}

TEST_F(ErasureOwner, ErasesTheStepRecordOfAFailedCommandWithoutACall) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", "old@example.com")), 201);
  ASSERT_TRUE(thanked(1));
  // A command for the order has no reference, and has left nothing but a step record.
  ASSERT_EQ(command("Order", order_of("own", "", planted)), 201);
  ASSERT_TRUE(thanked(2));
  sql("UPDATE quadrille.step_records SET saga_id = 'failed' WHERE saga_id <> '" + saga_of("own") + "'", "front");
  ASSERT_GT(count("step_records WHERE position('" + std::string(planted) + "' IN record) > 0", "front"), 0);
  output_of(0, erasing_with({"--no-saga"}));
  EXPECT_EQ(count("step_records WHERE saga_id = 'failed'", "front"), 0);
}

TEST_F(ErasureOwner, FindsASagaAgainAfterAnInterruptionHasDeletedItsCommand) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  edit_contracts("customer_id = 2 [(quadrille.v1.field).pii = INDIRECT]", "channel = 2");
  {
    auto arguments = erasing();
    arguments.insert(arguments.begin(), binaries() / "quadrille");
    embedded::ChildProcess interrupted({.arguments = arguments, .output = folder_.path() / "out", .directory = root()});
    ASSERT_TRUE(has("front", "audit WHERE who = 'ann'"));
    interrupted.kill();
  }
  output_of(0, erasing());
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
}

TEST_F(ErasureOwner, ErasesAValueThatTwoPeopleOfOneCommandShare) {
  place_with_guest(planted);
  for (const auto* name : {"depot", "front"}) sql("CREATE TABLE public.backup AS TABLE quadrille.events", name);
  const auto restore =
      "UPDATE quadrille.events e SET payload = b.payload FROM public.backup b WHERE b.id = e.id; "
      "DROP TABLE public.backup";
  output_of(0, erasing_with({"--reference", "customer_id=c-2"}));
  EXPECT_THAT(places_of(planted), ::testing::ElementsAre("depot public.backup", "front public.backup"));

  for (const auto* name : {"depot", "front"}) sql(restore, name);
  output_of(0, on_deployment({"recover"}, {"--apply"}));
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
}

TEST_F(ErasureOwner, AsksWhoseSagasAreWhenTheirCommandsHaveExpired) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_EQ(command("Order", order_of("other", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);
  edit_contracts("customer_id = 2 [(quadrille.v1.field).pii = INDIRECT]", "channel = 2");
  EXPECT_THAT(output_of(0, erasing(false)), HasSubstr("sagas: 2"));

  sql("DELETE FROM quadrille.step_records", "front");
  EXPECT_THAT(output_of(1, erasing()), ::testing::AllOf(HasSubstr("post.Ordered: 2"), HasSubstr("key own"),
                                                        ::testing::Not(HasSubstr("The values are erased"))));
  EXPECT_THAT(output_of(1, erasing_with({"--saga", "owm"})), HasSubstr("Nothing was erased"));
  output_of(2, erasing_with({"--saga", "own", "--reference", "customer_id=c-2"}));
  EXPECT_THAT(output_of(1, erasing_with({"--saga", "own"})), HasSubstr("key other"));
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  EXPECT_THAT(places_of(bystander),
              ::testing::IsSupersetOf({"EVT", "front quadrille.events", "depot quadrille.events"}));
  EXPECT_THAT(output_of(1, erasing_with({"--saga", "own"}, false)), HasSubstr("post.Ordered: 1"));
  output_of(0, erasing_with({"--no-saga"}, false));
}

TEST_F(ErasureOwner, AsksAboutAnExpiredCommandIfALaterSagaHasRecordedTheValue) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);
  // The first saga has recorded nothing but its key.
  for (const auto* name : {"depot", "front"})
    sql("UPDATE quadrille.events SET payload = '\\x0a036f776e' WHERE type <> 'post.Rated'; DELETE FROM "
        "quadrille.step_records; DELETE FROM quadrille.calls",
        name);
  const auto with_value = "events WHERE position('" + std::string(planted) + "' IN payload) > 0";
  for (const bool is_shared : {false, true}) {
    if (is_shared) declare_front_shared();
    EXPECT_THAT(output_of(1, erasing(false)), HasSubstr(saga_of("own") + ", key own: post.Rated.email"));
  }
  // A shared aggregate does not tell whose the later saga is, so that is a second question.
  const auto later = sql("SELECT saga_id FROM quadrille.events WHERE type = 'post.Rated'", "front");
  EXPECT_THAT(output_of(1, erasing_with({"--saga", "own"})), HasSubstr(later));
  output_of(0, erasing_with({"--saga", later}));
  EXPECT_EQ(count(with_value, "front"), 0);
}

TEST_F(ErasureOwner, AsksAboutAnExpiredCommandThatFollowsAnOrderWithoutAnOwner) {
  auto order = order_of("own", "", planted);
  order["guests"] = {{{"customer_id", "c-2"}, {"email", bystander}}};
  ASSERT_EQ(command("Order", order), 201);
  ASSERT_TRUE(thanked(1));
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);
  sql("UPDATE quadrille.events SET payload = '\\x0a036f776e' WHERE type = 'post.Rated'; DELETE FROM "
      "quadrille.step_records",
      "front");
  edit_contracts(
      "string customer_id = 2;\n  string email = 3 [(quadrille.v1.field).pii = DIRECT];\n  Address address = 4 "
      "[(quadrille.v1.field).pii = DIRECT];\n  repeated Guest guests = 5;\n  string note = 6;\n}\nmessage "
      "RateOrder {",
      "}\nmessage RateOrder { string customer_id = 2;", "front.proto");
  EXPECT_THAT(output_of(1, erasing(false)),
              ::testing::AllOf(HasSubstr("post.Rated: 1"), HasSubstr("post.Ordered.email")));
}

TEST_F(ErasureOwner, DoesNotAskAboutAnExpiredCommandThatOnlyFollowsAnOrder) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_EQ(command("Order", order_of("other", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  ASSERT_EQ(command("Rate", {{"order_id", "other"}}), 201);
  sql("UPDATE quadrille.events SET payload = '\\x0a056f74686572' WHERE type = 'post.Rated'; DELETE FROM "
      "quadrille.step_records",
      "front");
  edit_contracts("message RateOrder {", "message RateOrder { string customer_id = 2;", "front.proto");
  output_of(0, erasing(false));
}

TEST_F(ErasureOwner, DoesNotTakeAGuestForTheCustomerOfAnExpiredCommand) {
  place_with_guest(bystander);
  edit_contracts("customer_id = 2 [(quadrille.v1.field).pii = INDIRECT]", "channel = 2");
  sql("DELETE FROM quadrille.step_records", "front");
  auto arguments = on_deployment({"erase"}, {"--reference", "customer_id=c-2", "--apply", "--why", "request 4712"});
  EXPECT_THAT(output_of(1, on_deployment({"erase"}, {"--reference", "customer_id=c-2"})), HasSubstr("post.Ordered: 1"));
  arguments.insert(arguments.end(), {"--saga", saga_of("with a guest")});
  output_of(0, arguments);
  EXPECT_THAT(places_of(bystander), ::testing::IsEmpty());
  EXPECT_THAT(places_of(planted), ::testing::Contains("front quadrille.events"));
}

TEST_F(ErasureOwner, FindsALaterSagaOnAnotherParticipantsAggregate) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  sql("INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
      "contract, traceparent, payload) SELECT gen_random_uuid(), type, source, subject, category, key, 3, 'later', '', "
      "1, contract, '', payload FROM quadrille.events WHERE type = 'post.Packed'",
      "depot");
  EXPECT_THAT(output_of(0, erasing(false)), HasSubstr("sagas: 2"));
}

TEST_F(ErasureOwner, AsksWhoseALaterSagaIsOnAnAggregateOfTwoPeople) {
  place_with_guest(bystander);
  ASSERT_EQ(command("Rate", {{"order_id", "with a guest"}}), 201);
  output_of(0, erasing(false));  // the rating has a value that is known as the customer's
  sql("UPDATE quadrille.events SET payload = payload || '\\x1203616263'::bytea WHERE type = 'post.Rated'", "front");
  EXPECT_THAT(output_of(1, erasing(false)),
              ::testing::AllOf(HasSubstr("post.Rated: 1"), HasSubstr("post.Rated.email")));
}

TEST_F(ErasureOwner, KeepsALaterSagaWhoseCommandRefersToAnotherPerson) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  ASSERT_EQ(command("Order", order_of("own", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  edit_contracts("customer_id = 2 [(quadrille.v1.field).pii = INDIRECT]", "channel = 2");
  // Only the first order records its reference, as a guest.
  sql("UPDATE quadrille.events SET payload = payload || '\\x2a050a03632d31'::bytea WHERE version = 1", "front");
  EXPECT_THAT(output_of(0, erasing_with({"--no-saga"}, false)), HasSubstr("sagas: 1"));
}

// The order has no customer, like one that was recorded before the event had that field.
TEST_F(ErasureOwner, KeepsTheValuesOfAnUnnamedCustomerUnlessTheGuestClaimsThem) {
  auto order = order_of("with a guest", "", bystander);
  order["guests"] = {{{"customer_id", "c-1"}, {"email", planted}}};
  ASSERT_EQ(command("Order", order), 201);
  ASSERT_TRUE(thanked(1));
  ASSERT_EQ(command("Rate", {{"order_id", "with a guest"}}), 201);
  sql("CREATE TABLE public.backup AS TABLE quadrille.events", "front");
  const auto with_customer = "events WHERE position('" + std::string(bystander) + "' IN payload) > 0";
  EXPECT_THAT(output_of(1, erasing()), HasSubstr("key with a guest"));
  EXPECT_THAT(places_of(planted), ::testing::ElementsAre("front public.backup"));
  output_of(0, on_deployment({"recover"}, {"--apply"}));
  EXPECT_EQ(count(with_customer, "front"), 3);
  EXPECT_EQ(count(with_customer, "depot"), 1);

  edit_contracts("repeated Guest", "Guest");
  EXPECT_THAT(output_of(1, erasing(false)), HasSubstr("post.Ordered: 1"));
  EXPECT_THAT(output_of(1, erasing_with({"--saga", "with a guest"})), HasSubstr("give their ids"));
  output_of(0, erasing_with({"--saga", saga_of("with a guest")}));
  sql("UPDATE quadrille.events e SET payload = b.payload FROM public.backup b WHERE b.id = e.id; "
      "DROP TABLE public.backup",
      "front");
  for (const auto* name : {"depot", "front"})
    sql("DELETE FROM quadrille.audit", name);  // only the stream has the claim
  output_of(0, on_deployment({"recover"}, {"--apply"}));
  EXPECT_THAT(places_of(bystander), ::testing::IsEmpty());
}

TEST_F(ErasureOwner, ErasesTheCopiesThatOtherSagasHaveMadeOnASharedAggregate) {
  ASSERT_EQ(command("Order", order_of("account", "c-1", planted)), 201);
  ASSERT_EQ(command("Order", order_of("payment", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  // The second saga passes through the first one's aggregate, and copies a value from its state.
  sql("INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
      "contract, traceparent, payload) SELECT gen_random_uuid(), 'post.Credited', source, subject, category, key, 3, "
      "'" +
          saga_of("payment") +
          "', '', 5, contract, '', payload FROM quadrille.events WHERE type = 'post.Packed' AND "
          "key = 'account'",
      "depot");
  edit_contracts(R"(context: "depot" };)", R"(context: "depot", shared: true };
      message Credited {
        option (quadrille.v1.event) = {};
        string order_id = 1 [(quadrille.v1.field).key = true];
        string holder = 2 [(quadrille.v1.field).pii = DIRECT];
      })",
                 "depot.proto");
  const auto copies = "events WHERE position('" + std::string(planted) + "' IN payload) > 0";
  EXPECT_THAT(output_of(0, on_deployment({"erase"}, {"--reference", "customer_id=c-2"})),
              ::testing::ContainsRegex("depot: [^\n]*events: 1,"));
  output_of(0, erasing());
  EXPECT_EQ(count(copies, "depot"), 0);
  EXPECT_THAT(places_of(bystander), ::testing::Contains("depot quadrille.events"));
}

TEST_F(ErasureOwner, KeepsAskingAboutAPossibleCopyAfterItsOriginalIsErased) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_EQ(command("Order", order_of("other", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  // Both sagas only pass through the aggregate, and the second records a text that contains the value.
  sql("UPDATE quadrille.events SET version = version + 10 WHERE key = 'own'; INSERT INTO quadrille.events (id, type, "
      "source, subject, category, key, version, saga_id, causation_id, hops, contract, traceparent, payload) SELECT "
      "gen_random_uuid(), type, source, subject, category, key, 13, '" +
          saga_of("other") +
          "', '', 5, contract, '', payload FROM quadrille.events WHERE type = 'post.Packed' AND key = 'own'",
      "depot");
  edit_contracts(R"(context: "depot")", R"(context: "depot", shared: true)", "depot.proto");
  const auto text = "to " + std::string(planted);
  sql("UPDATE quadrille.events SET payload = payload || '" +
          postgres::to_bytea(std::string{'\x12', static_cast<char>(text.size())} + text) +
          "'::bytea WHERE version = 13",
      "depot");
  for (const bool apply : {true, false}) EXPECT_THAT(output_of(1, erasing(apply)), HasSubstr(saga_of("other")));
  output_of(0, erasing_with({"--saga", saga_of("other")}));
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  EXPECT_THAT(places_of(bystander), ::testing::IsSupersetOf({"front quadrille.events", "depot quadrille.events"}));
}

TEST_F(ErasureOwner, RepetitionRecognizesACopyFromTheTimeOfAnInterruptedCommand) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_EQ(command("Order", order_of("other", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  edit_contracts(R"(context: "depot")", R"(context: "depot", shared: true)", "depot.proto");
  sql("UPDATE quadrille.events SET version = version + 10 WHERE key = 'own'", "depot");
  // The command ends between the two databases.
  sql("ALTER TABLE quadrille.events ADD CONSTRAINT interrupts CHECK (false) NOT VALID", "front");
  output_of(2, erasing());
  sql("ALTER TABLE quadrille.events DROP CONSTRAINT interrupts", "front");
  ASSERT_FALSE(places_of(planted).contains("depot quadrille.events"));
  EXPECT_THAT(output_of(1, on_deployment({"recover"}, {})), HasSubstr("an erasure is unfinished"));

  const auto text = "to " + std::string(planted);
  sql("INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
      "contract, traceparent, payload) SELECT gen_random_uuid(), type, source, subject, category, key, 13, '" +
          saga_of("other") + "', '', 5, contract, '', payload || '" +
          postgres::to_bytea(std::string{'\x12', static_cast<char>(text.size())} + text) +
          "'::bytea FROM quadrille.events WHERE type = 'post.Packed' AND key = 'own'",
      "depot");
  EXPECT_THAT(output_of(1, erasing()), HasSubstr(saga_of("other")));
  output_of(0, erasing_with({"--saga", saga_of("other")}));
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
}

TEST_F(ErasureOwner, ErasesACallWithAValueFromTheStateOfASharedAggregate) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_EQ(command("Order", order_of("other", "c-2", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  // The person only passes through the aggregate, and the other saga sends their value from there.
  sql("UPDATE quadrille.events SET version = version + 10 WHERE key = 'own'; UPDATE quadrille.calls SET aggregate = "
      "'own', request = '" +
          std::string(planted) + "' WHERE step = 'Thank'",
      "depot");
  edit_contracts(R"(context: "depot")", R"(context: "depot", shared: true)", "depot.proto");
  EXPECT_THAT(output_of(0, erasing(false)),
              ::testing::AllOf(HasSubstr("sagas: 2"), HasSubstr("depot: call records: 4, events: 1,")));
}

TEST_F(ErasureOwner, AsksAboutAnExpiredCommandOnThePersonsAggregate) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  ASSERT_EQ(command("Order", order_of("own", "", bystander)), 201);
  ASSERT_TRUE(thanked(2));
  sql("DELETE FROM quadrille.step_records", "front");
  EXPECT_THAT(output_of(1, erasing(false)), HasSubstr("post.Ordered: 1"));
}

TEST_F(ErasureOwner, LetsOneErasureOrExpiryRunAtATime) {
  ASSERT_EQ(command("Order", order_of("own", "c-1", planted)), 201);
  ASSERT_TRUE(thanked(1));
  const auto start = [this](std::vector<std::string> arguments, const std::string& output) {
    arguments.insert(arguments.begin(), binaries() / "quadrille");
    return embedded::ChildProcess({.arguments = arguments, .output = folder_.path() / output, .directory = root()});
  };
  halt("depot");  // the first command waits for it to read the rating
  ASSERT_EQ(command("Rate", {{"order_id", "own"}}), 201);
  auto erasure = start(erasing(), "erasure");
  auto expiry =
      start(on_deployment({"archive", "expire"}, {"--days", "30", "--folder", folder_.path() / "archives", "--apply"}),
            "expiry");
  EXPECT_TRUE(eventually([&] {
    return (content(folder_.path() / "erasure") + content(folder_.path() / "expiry")).find("another `quadrille") !=
           std::string::npos;
  }));
  erasure.kill();
  expiry.kill();
}

TEST(ConsumerCatchUp, PassesOverAConsumerThatIsBeingDeleted) {
  const recover::ConsumerList list{[](std::size_t offset) {
                                     return offset == 0
                                                ? R"({"total": 2, "consumers": [null]})"
                                                : R"({"total": 2, "consumers": [{"name": "slow", "num_pending": 1}]})";
                                   },
                                   [](const std::string&) { return false; }};
  std::set<std::string> done;
  EXPECT_THAT(recover::lagging_consumer(list, "EVT", 7, done), HasSubstr("consumer slow"));
}

TEST_F(ErasureOwner, KeepsTheValueOfAnotherPersonInAList) {
  place_with_guest(bystander);
  edit_contracts("string email", "repeated string email", "depot.proto");
  const std::string second = planted;
  sql("UPDATE quadrille.events SET payload = payload || '" +
          postgres::to_bytea(std::string{'\x12', static_cast<char>(second.size())} + second) +
          "'::bytea WHERE type = 'post.Packed'",
      "depot");
  output_of(0, erasing());
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  EXPECT_THAT(places_of(bystander), ::testing::Contains("depot quadrille.events"));
}

}  // namespace
}  // namespace quadrille
