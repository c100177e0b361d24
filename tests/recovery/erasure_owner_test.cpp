#include "recovery/planted_value.hpp"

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
  EXPECT_EQ(count("calls WHERE ended_command <> ''", "front"), 3);
  output_of(0, erasing());
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
  EXPECT_THAT(places_of(other_address), ::testing::IsEmpty());
  EXPECT_THAT(places_of(bystander), ::testing::Contains("front quadrille.calls"));

  sql("UPDATE quadrille.calls SET expires_at = now() - interval '1 hour'", "front");
  EXPECT_TRUE(has("front", "calls WHERE ended_command <> ''", 0));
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
  auto arguments = erasing();
  arguments.insert(arguments.end(), {"--reference", "customer_id=c-2"});
  output_of(0, arguments);
  EXPECT_THAT(places_of(planted), ::testing::IsEmpty());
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
