// A FakeProvider that refuses duplicates and answers look-ups from its ledger.
#include "quadrille/testing/explore.hpp"
#include "signup.steps.hpp"
#include "unit/provider/client.hpp"

namespace keyless {
namespace {

using namespace quadrille::testing;
using quadrille::ProviderResponse;
using ::testing::HasSubstr;
using Verdict = quadrille::ProviderVerdict;

struct LooksUp : steps::Users {
  static Verdict judge(const ProviderResponse& response) {
    return response.status == 409 ? Verdict::declined : Verdict::by_status;
  }
  quadrille::Provider directory{"directory", {.key_header = "", .judge = judge}};

  CreateResult create(const SignedUp& user, Step& step) override {
    const auto created = directory.post(step, "/users", {{"username", user.name()}, {"signup", user.id()}});
    if (!created.is_declined()) return UserCreated{};
    const auto found = directory.get(step, "/users", {{"username", user.name()}, {"exact", true}});
    if (found.has("0.signup") && found.text("0.signup") == user.id()) return UserCreated{};
    return NameTaken{};
  }
};

struct RefusesAtOnce : LooksUp {
  CreateResult create(const SignedUp& user, Step& step) override {
    if (directory.post(step, "/users", {{"username", user.name()}}).is_declined()) return NameTaken{};
    return UserCreated{};
  }
};

void with_unique_names(FakeProvider& fake) {
  fake.creates("/users", {.decline = R"({"error":"exists"})", .decline_status = 409, .unique = "username"});
}

void with_conflicts(FakeProvider& fake) { fake.creates("/users", {.decline_status = 409}); }

template <class Steps>
std::string signup_report(void (*describe)(FakeProvider&)) try {
  const auto story = [&](Choreography& system, FakeProvider& fake) {
    describe(fake);
    system.add<Steps>().when(message<SignUp>("id: '1' name: 'ada'"));
  };
  explore_saga(story, {.depth = 2});
  return "";
} catch (const std::runtime_error& error) {
  return error.what();
}

TEST(TemporaryResource, MustBeDeletedByACompletedSaga) {
  struct DeletesIt : LooksUp {
    CreateResult create(const SignedUp& user, Step& step) override {
      const auto created = directory.post(step, "/users", {{"username", user.name()}});
      if (created.is_declined()) return NameTaken{};
      directory.post(step, {"/users/{}/delete", created.text("id")}, {});
      return UserCreated{};
    }
  };
  const auto lasting = [](FakeProvider& fake) { fake.creates("/users").deletes("/users/{}/delete"); };
  const auto temporary = [](FakeProvider& fake) {
    fake.creates("/users", {.temporary = true}).deletes("/users/{}/delete");
  };
  EXPECT_THAT(signup_report<DeletesIt>(lasting), HasSubstr("was reversed, and its saga is COMPLETED"));
  EXPECT_EQ(signup_report<DeletesIt>(temporary), "");
  EXPECT_THAT(signup_report<RefusesAtOnce>(temporary), HasSubstr("is temporary, but was not deleted"));
}

TEST(RefusedDuplicate, NeedsALookUp) {
  const auto without_keys = [](FakeProvider& fake) {
    with_unique_names(fake);
    fake.limit({.key_lifetime = std::chrono::seconds(0)});
  };
  for (const auto describe : {with_unique_names, +without_keys}) {
    EXPECT_EQ(signup_report<LooksUp>(describe), "");
    EXPECT_THAT(signup_report<RefusesAtOnce>(describe), HasSubstr("was not reversed, and its saga is CANCELLED"));
  }
}

TEST(RefusedDuplicate, DoesNotFollowFromAStatus) {
  EXPECT_EQ(signup_report<RefusesAtOnce>(with_conflicts), "");
  const auto without_keys = [](FakeProvider& fake) {
    with_conflicts(fake);
    fake.limit({.key_lifetime = std::chrono::seconds(0)});
  };
  EXPECT_THAT(signup_report<LooksUp>(without_keys), HasSubstr("twice"));
}

TEST(RefusedDuplicate, StoriesOfEarlierReleasesStillPass) {
  const auto with_fixed_answer = [](FakeProvider& fake) {
    with_conflicts(fake.answers("/users", R"([{"signup":"2"}])"));
  };
  EXPECT_EQ(signup_report<LooksUp>(with_fixed_answer), "");
  const auto repeats_its_answer = [](FakeProvider& fake) { fake.creates("/users"); };
  EXPECT_EQ(signup_report<RefusesAtOnce>(repeats_its_answer), "");
}

TEST(RefusedDuplicate, IsNeitherAPaymentNorTheEqualRequestOfAnotherSaga) {
  struct Pays : LooksUp {
    CreateResult create(const SignedUp& user, Step& step) override {
      if (directory.post(step, "/fees", {{"amount", 5}, {"reference", user.id()}}).is_declined()) return NameTaken{};
      return UserCreated{};
    }
  };
  EXPECT_EQ(signup_report<Pays>([](FakeProvider& fake) { fake.charges("/fees", {.decline_status = 409}); }), "");
  FakeProvider fake;
  with_conflicts(fake);
  Choreography system;
  system.add<RefusesAtOnce>();
  for (const auto* user : {"id: '1' name: 'ada'", "id: '2' name: 'ada'"})
    system.expect_state(system.when(message<SignUp>(user)), SagaState::completed);
}

TEST(RefusedDuplicate, BelongsToAnotherSagaOrToAnotherClient) {
  FakeProvider fake;
  with_unique_names(fake);
  Choreography system;
  system.add<LooksUp>();
  system.expect_state(system.when(message<SignUp>("id: '1' name: 'ada'")), SagaState::completed);
  system.expect_state(system.when(message<SignUp>("id: '2' name: 'ada'")), SagaState::cancelled);
  fake.inject([](const auto&, const auto&) { return FakeProvider::Fault::decline; });
  system.expect_state(system.when(message<SignUp>("id: '3' name: 'eve'")), SagaState::cancelled);
  EXPECT_EQ(fake.ledger().size(), 1U);
}

TEST(FakedLookUp, FollowsTheLedger) {
  FakeProvider fake;
  with_unique_names(fake);
  fake.deletes("/users/{}").finds("/search", "/users", R"({"data":[{}]})");
  fake.charges("/charges", {.success = R"({"status":"paid"})", .pending = R"({"status":"open"})"});
  EXPECT_THROW(fake.finds("/search", "/users", "[]"), std::runtime_error);
  const quadrille::Provider api("api", {.keeps_keys = std::chrono::hours(6)});
  const auto act = [&](quadrille::Step& step) {
    for (const auto* name : {"ada", "eve"}) api.post(step, "/users", {{"username", name}});
    EXPECT_EQ(api.get(step, "/users").json().size(), 2U);
    EXPECT_EQ(api.get(step, "/search", {{"username", "eve"}}).text("data.0.id"), "ch_2");
    EXPECT_EQ(api.get(step, {"/users/{}", "ada"}).text("id"), "ch_1");
    api.post(step, {"/users/{}", "ada"}, {}, {.method = "DELETE"});
    EXPECT_TRUE(api.get(step, {"/users/{}", "ch_1"}).is_missing());
    const auto id = api.post(step, "/charges", {{"amount", 5}}).text("id");
    EXPECT_EQ(api.get(step, {"/charges/{}", id}).text("status"), "open");
    fake.finish(id, true);
    EXPECT_EQ(api.get(step, {"/charges/{}", id}).text("status"), "paid");
  };
  EXPECT_EQ(billed::result_of(act), "done");
}

}  // namespace
}  // namespace keyless
