#include "operations/erasure/ownership.hpp"

#include "operations/erasure/decisions.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

#include <random>

namespace quadrille::erasure {
namespace {

using ::testing::ElementsAre;

/// Events without payloads. An aggregate is shared if its name starts with "shared".
class ValueOwnership : public ::testing::Test {
 protected:
  struct Value {
    std::string content;
    References references{};
  };
  std::string record(const std::string& saga, const std::string& aggregate, const References& top_level,
                     const std::vector<Value>& values, const std::string& type = "") {
    PersonalEvent event{.id = std::to_string(events_.size()),
                        .type = type.empty() ? "type " + std::to_string(events_.size()) : type,
                        .saga_id = saga,
                        .aggregate = aggregate,
                        .version = ++versions_[aggregate],
                        .recorded_at = TimePoint(std::chrono::seconds(events_.size())),
                        .starts_saga = started_.insert(saga).second,
                        .is_shared = aggregate.starts_with("shared"),
                        .contents = {.references = top_level, .top_level = top_level}};
    for (const auto& [content, references] : values) {
      event.contents.references.insert(references.begin(), references.end());
      event.contents.values.push_back(
          {"1", "Address.street", content, true, references.empty() ? top_level : references});
    }
    return events_.emplace_back(std::move(event)).id;
  }
  Verdicts verdicts_for(const References& people, const std::set<std::string>& claimed = {}) {
    Referents referents(people);
    for (const auto& event : events_) referents.add(event);
    referents.resolve();
    return judge(events_, referents, {*people.begin(), people}, claimed);
  }
  void forget() {
    events_.clear();
    versions_.clear();
    started_.clear();
  }

 private:
  std::vector<PersonalEvent> events_;
  std::map<std::string, std::uint64_t> versions_;
  std::set<std::string> started_;
};

TEST_F(ValueOwnership, ALaterReferenceDoesNotMakeAnOwner) {
  const auto request = record("s", "parcel", {}, {{"sender"}});
  record("s", "parcel", {"id=recipient"}, {});
  EXPECT_THAT(verdicts_for({"id=recipient"})[request], ElementsAre(Verdict::undecided));
  EXPECT_THAT(verdicts_for({"id=recipient"}, {"s"})[request], ElementsAre(Verdict::erase));
}

TEST_F(ValueOwnership, TwoReferenceNamesInOneMessageLeaveItsValuesUndecided) {
  const auto transfer = record("s", "transfer", {"payer=a", "payee=b"}, {{"a name"}});
  EXPECT_THAT(verdicts_for({"payer=a"})[transfer], ElementsAre(Verdict::undecided));
  EXPECT_THAT(verdicts_for({"payer=a", "payee=b"})[transfer], ElementsAre(Verdict::erase));
}

TEST_F(ValueOwnership, AValueThatAnotherPersonHasInAnotherSagaIsErased) {
  record("first", "order 1", {"id=a"}, {{"family mail"}});
  const auto copy = record("first", "parcel 1", {}, {{"family mail"}});
  record("second", "order 2", {"id=b"}, {{"family mail"}, {"guest mail", {"id=a"}}});
  EXPECT_THAT(verdicts_for({"id=a"})[copy], ElementsAre(Verdict::erase));
}

TEST_F(ValueOwnership, AnUnnamedHolderKeepsTheValueThatAPayerHasCopied) {
  const auto opened = record("opening", "shared account", {}, {{"holder"}});
  record("payment", "order", {"id=payer"}, {});
  const auto credited = record("payment", "shared account", {}, {{"holder"}, {"payer"}});
  auto verdicts = verdicts_for({"id=payer"});
  EXPECT_THAT(verdicts[opened], ElementsAre(Verdict::keep));
  EXPECT_THAT(verdicts[credited], ElementsAre(Verdict::undecided, Verdict::erase));
}

TEST_F(ValueOwnership, CustomersWithEqualValuesOnASharedAggregateKeepTheirOwn) {
  record("opening", "shared depot", {}, {});
  std::map<std::string, std::string> routed;
  for (const std::string customer : {"a", "b", "c"}) {
    record(customer, "order " + customer, {"id=" + customer}, {});
    routed[customer] = record(customer, "shared depot", {}, {{"Berlin"}}, "Routed");
  }
  record("d", "order d", {"id=d"}, {});
  record("d", "address d", {}, {{"Berlin"}});
  routed["d"] = record("d", "shared depot", {}, {{"Berlin"}}, "Rerouted");
  auto verdicts = verdicts_for({"id=a"}, {"a"});
  for (const auto* customer : {"b", "c"}) EXPECT_THAT(verdicts[routed[customer]], ElementsAre(Verdict::undecided));
  EXPECT_THAT(verdicts[routed["d"]], ElementsAre(Verdict::keep));
  EXPECT_THAT(verdicts[routed["a"]], ElementsAre(Verdict::erase));
}

TEST_F(ValueOwnership, ShortValuesFollowTheLongOneThatIsCopiedWithThem) {
  record("opening", "shared list", {}, {});
  record("waiting", "order a", {"id=a"}, {});
  record("waiting", "shared list", {"id=a"}, {{"Anna"}, {"Long Road"}});
  record("offer", "order b", {"id=b"}, {});
  const auto offered = record("offer", "shared list", {}, {{"Anna"}, {"Long Road"}, {"Bob"}});
  EXPECT_THAT(verdicts_for({"id=a"})[offered], ElementsAre(Verdict::undecided, Verdict::undecided, Verdict::keep));
  EXPECT_THAT(verdicts_for({"id=b"})[offered], ElementsAre(Verdict::keep, Verdict::keep, Verdict::erase));
}

TEST_F(ValueOwnership, ARosterKeepsNoNameSilentlyAndLosesNoOther) {
  std::vector<Value> names;
  std::string roster;
  for (const std::string member : {"a", "b", "c"}) {
    names.push_back({"name of " + member});
    record(member, "request " + member, {"id=" + member}, {names.back()});
    roster = record(member, "shared team", {}, names, "RosterUpdated");
  }
  EXPECT_THAT(verdicts_for({"id=b"})[roster], ElementsAre(Verdict::keep, Verdict::undecided, Verdict::keep));
  EXPECT_THAT(verdicts_for({"id=b"}, {"c"})[roster], ElementsAre(Verdict::keep, Verdict::erase, Verdict::keep));
  record("again", "request", {"id=a"}, {});
  roster = record("again", "shared team", {}, names, "RosterUpdated");
  EXPECT_THAT(verdicts_for({"id=a"})[roster], ElementsAre(Verdict::erase, Verdict::undecided, Verdict::undecided));
}

TEST_F(ValueOwnership, TheCreatorOfASharedAggregateDoesNotOwnItsContributions) {
  record("create", "shared party", {"id=a"}, {});
  const auto reply = record("reply", "shared party", {}, {{"a guest"}});
  EXPECT_THAT(verdicts_for({"id=a"})[reply], ElementsAre(Verdict::undecided));
}

TEST_F(ValueOwnership, AsksAboutATextThatContainsThePersonsValue) {
  record("open", "shared wallet", {"id=a"}, {{"Ada Lovelace"}});
  record("pay", "transfer", {"id=b"}, {{"Bob Builder"}});
  record("pay", "shared wallet", {}, {{"Ada Lovelace"}});
  const auto receipt = record("pay", "transfer", {"id=b"}, {{"From Bob Builder to Ada Lovelace"}, {"Bob Builder"}});
  EXPECT_THAT(verdicts_for({"id=a"})[receipt], ElementsAre(Verdict::undecided, Verdict::keep));
  EXPECT_THAT(verdicts_for({"id=a"}, {"pay"})[receipt], ElementsAre(Verdict::erase, Verdict::keep));
}

TEST_F(ValueOwnership, AsksAboutTheNameOfANamesake) {
  record("open", "shared wallet", {"id=b"}, {{"Sam Samename"}});
  record("pay", "transfer", {"id=a"}, {{"Sam Samename"}});
  const auto credited = record("pay", "shared wallet", {}, {{"Sam Samename"}});
  EXPECT_THAT(verdicts_for({"id=a"})[credited], ElementsAre(Verdict::undecided));
}

TEST_F(ValueOwnership, ACompanionKeepsAnEqualValue) {
  const auto booked = record("s", "booking", {"account=9"}, {{"Miller", {"id=a"}}, {"Miller", {"id="}}});
  EXPECT_THAT(verdicts_for({"id=a"})[booked], ElementsAre(Verdict::erase, Verdict::undecided));
  const auto later = record("s", "booking", {}, {{"Miller", {"id=b"}}});
  EXPECT_THAT(verdicts_for({"account=9", "id=a"})[later], ElementsAre(Verdict::undecided));
}

TEST_F(ValueOwnership, AsksAboutACopyOfAValueThatTwoPeopleHave) {
  const auto booked = record("s", "stay", {"id=a"}, {{"one phone"}, {"one phone", {"id=b"}}});
  const auto invoiced = record("s", "stay", {}, {{"one phone"}});
  EXPECT_THAT(verdicts_for({"id=a"})[invoiced], ElementsAre(Verdict::undecided));
  EXPECT_THAT(verdicts_for({"id=a"}, {"s"})[invoiced], ElementsAre(Verdict::erase));
  EXPECT_THAT(verdicts_for({"id=a"}, {"s"})[booked], ElementsAre(Verdict::erase, Verdict::keep));
}

TEST_F(ValueOwnership, AGuestsEqualValueDoesNotKeepAnEarlierOneOrOneThatNamesThePerson) {
  record("s", "stay", {"id=a"}, {});
  const auto earlier = record("s", "stay", {}, {{"one phone"}});
  record("s", "stay", {}, {{"one phone", {"id=b"}}, {"one mail", {"id=b"}}});
  const auto named = record("s", "stay", {"id=a", "clerk=k"}, {{"one mail"}});
  for (const auto& id : {earlier, named}) EXPECT_THAT(verdicts_for({"id=a"})[id], ElementsAre(Verdict::undecided));
}

TEST_F(ValueOwnership, APassengerDoesNotTakeTheReferencesOfAFlight) {
  record("first", "shared flight", {}, {{"Alice A.", {"id=a"}}});
  record("second", "shared flight", {}, {{"Bob B.", {"id=b"}}});
  const auto ticket = record("second", "ticket", {}, {{"passport"}});
  EXPECT_THAT(verdicts_for({"id=a"})[ticket], ElementsAre(Verdict::keep));
}

TEST_F(ValueOwnership, AnUnrelatedPersonInTheCommandKeepsNoValue) {
  record("s", "order", {"customer=a"}, {{"address"}});
  const auto assigned = record("s", "tour", {"driver=x"}, {{"address"}});
  EXPECT_THAT(verdicts_for({"customer=a", "driver=y"})[assigned], ElementsAre(Verdict::undecided));
}

TEST_F(ValueOwnership, AClerksSagaContinuesTheCustomersOrder) {
  record("order", "order", {"id=a"}, {});
  record("correction", "order", {"clerk=k"}, {});
  const auto elsewhere = record("correction", "parcel", {}, {{"new address"}});
  EXPECT_THAT(verdicts_for({"id=a"})[elsewhere], ElementsAre(Verdict::undecided));
}

// The generator knows whose each value is. Sagas copy values from their own events and from the state of accounts.
TEST_F(ValueOwnership, NeverErasesAnothersValueAndNeverKeepsThePersonsSilently) {
  constexpr unsigned people = 4;
  std::map<Verdict, int> seen;
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    forget();
    std::map<std::string, std::string> owner_of;  // by event id
    const auto reference = [](unsigned person) { return "id=" + std::to_string(person); };
    const auto account = [](unsigned person) { return "shared account " + std::to_string(person); };
    const auto name = [](unsigned person) { return "name of " + std::to_string(person); };
    for (unsigned person = 0; person < people; ++person)
      owner_of[record("open " + account(person), account(person), {reference(person)}, {{name(person)}})] =
          reference(person);
    for (int number = 0; number < 6; ++number) {
      auto saga = "saga " + std::to_string(number);
      const auto order = "order of " + saga;
      const unsigned customer = random() % people;
      std::vector<std::pair<std::string, unsigned>> known{{"mail in " + saga, customer}};
      owner_of[record(saga, order, {reference(customer)}, {{known[0].first}})] = reference(customer);
      for (int step = 0; step < 5; ++step) {
        const unsigned other = random() % people;
        const auto fresh = "value " + std::to_string(owner_of.size());
        auto aggregate = random() % 2 == 0 ? order : "parcel of " + saga;
        Value value;
        if (const auto kind = random() % 5; kind == 0) {  // a guest
          value = {known.emplace_back(fresh, other).first, {reference(other)}};
        } else if (kind == 1) {  // from the state of an account
          aggregate = account(other);
          value = {known.emplace_back(name(other), other).first};
        } else if (kind == 2) {  // a new value of the customer
          value = {known.emplace_back(fresh, customer).first};
        } else if (kind == 3) {  // a later saga without a reference
          saga += "+";
          aggregate = order;
          known.resize(1);
          value = {known.emplace_back(fresh, customer).first};
        } else {
          value = {known.emplace_back(known[random() % known.size()]).first};
        }
        owner_of[record(saga, aggregate, {}, {value})] = reference(known.back().second);
      }
    }
    for (unsigned person = 0; person < people; ++person)
      for (const auto& [id, verdicts] : verdicts_for({reference(person)})) {
        ++seen[verdicts.at(0)];
        ASSERT_NE(verdicts.at(0), owner_of.at(id) == reference(person) ? Verdict::keep : Verdict::erase)
            << "seed " << seed << ", person " << person << ", event " << id;
      }
  }
  EXPECT_GT(seen[Verdict::erase], 2 * seen[Verdict::undecided]);
}

TEST(ErasedPlaces, AreErasedOnceAndLeaveTheOtherElementsInPlace) {
  namespace pb = google::protobuf;
  pb::FileDescriptorProto file;
  ASSERT_TRUE(pb::TextFormat::ParseFromString(R"(name: "a.proto" syntax: "proto3" message_type { name: "A"
      field { name: "numbers" number: 1 type: TYPE_UINT32 label: LABEL_REPEATED }
      field { name: "parts" number: 2 type_name: "A" label: LABEL_REPEATED }
      field { name: "flags" number: 3 type: TYPE_BOOL label: LABEL_REPEATED }
      field { name: "text" number: 12 type: TYPE_STRING label: LABEL_OPTIONAL } })",
                                              &file));
  pb::DescriptorPool pool;
  ASSERT_NE(pool.BuildFile(file), nullptr);
  PersonalValues values(pool);
  const auto bytes_of = [&](const std::string& text) {
    const auto message = values.parse("A", "");
    EXPECT_TRUE(pb::TextFormat::ParseFromString(text, message.get()));
    return message->SerializeAsString();
  };
  const Places places{"1[0]", "2[1].12", "3[1]"};
  const auto whole = bytes_of("numbers: [7, 8] parts { text: 'a' } parts { text: 'b' } flags: [true, true] text: 'c'");
  const auto erased =
      bytes_of("numbers: [0, 8] parts { text: 'a' } parts { text: '(erased)' } flags: [true, false] text: 'c'");
  EXPECT_EQ(values.erased("A", whole, places), erased);
  EXPECT_EQ(values.erased("A", erased, places), std::nullopt);
}

TEST(WrappedReference, IsReadUnderTheNameOfItsField) {
  namespace pb = google::protobuf;
  pb::FileDescriptorProto file;
  ASSERT_TRUE(pb::TextFormat::ParseFromString(R"(name: "a.proto" syntax: "proto3"
      message_type { name: "Id" field { name: "value" number: 1 type: TYPE_STRING label: LABEL_OPTIONAL } }
      message_type { name: "A" field { name: "id" number: 1 type_name: "Id" label: LABEL_OPTIONAL
                                       options { [quadrille.v1.field] { pii: INDIRECT } } } })",
                                              &file));
  pb::DescriptorPool pool;
  ASSERT_NE(pool.BuildFile(file), nullptr);
  PersonalValues values(pool);
  const auto message = values.parse("A", "");
  ASSERT_TRUE(pb::TextFormat::ParseFromString("id { value: 'c-1' }", message.get()));
  EXPECT_TRUE(values.can_refer("A", "id"));
  EXPECT_THAT(values.read("A", message->SerializeAsString()).top_level, ElementsAre("id=c-1"));
}

TEST(ErasureDecision, IsSplitIntoMessagesWithoutLosingAPlace) {
  Decision decision{.events = {{"kept", {}}, {"of another participant", {"1"}}}};
  for (int i = 0; i < 20'000; ++i) decision.events["large"].insert("5[" + std::to_string(i) + "].2");
  std::map<std::string, Places> joined;
  for (const auto& part : decision.parts({}, {"kept", "large"})) {
    EXPECT_LT(part.ByteSizeLong(), 70'000);
    for (const auto& event : part.event()) joined[event.id()].insert(event.place().begin(), event.place().end());
  }
  decision.events.erase("of another participant");
  EXPECT_EQ(joined, decision.events);
}

}  // namespace
}  // namespace quadrille::erasure
