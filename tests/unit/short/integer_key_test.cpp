// An integer key is the same key as its decimal text.
#include "contract/key_field.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "numbered.steps.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "runtime/steps/part.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>

#include <fstream>
#include <regex>

namespace numbered {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using ::testing::HasSubstr;

struct Seats : steps::Seats {
  Requested reserve(const Opened&, Step&) override { return message<Requested>("locator: 18446744073709551615"); }
  HearResult hear(const Callback&, Step&) override { return Seated(); }
};

std::string open_booking(Choreography& system, const std::string& fields) {
  system.add<steps::Bookings>().add<Seats>();
  return system.when(message<OpenBooking>(fields));
}

TEST(IntegerKey, IsFilledIntoEventsAndNamesTimers) {
  Scenario<Seats> scenario;
  scenario.when(message<Opened>("booking_id: -9223372036854775808"))
      .then(message<Requested>("booking_id: -9223372036854775808 locator: 18446744073709551615"));
  scenario.when_timer("Lapse", "-9223372036854775808")
      .then(message<Rejected>("booking_id: -9223372036854775808 reason: 'no answer'"));
}

TEST(IntegerKey, LeadsACommandToItsSaga) {
  Choreography system;
  const auto saga = open_booking(system, "booking_id: 7");
  EXPECT_THROW(system.when(message<Callback>("locator: 7")), std::runtime_error);
  EXPECT_EQ(system.when(message<Callback>("locator: 18446744073709551615")), saga);
  system.expect_state(saga, SagaState::completed);
}

TEST(IntegerKey, IsLookedUpAsACommandReadsIt) {
  steps::Bookings bookings;
  const quadrille::runtime::Part part(bookings);
  EXPECT_EQ(part.key_named("007"), "7");
  EXPECT_EQ(part.key_named("-070"), "-70");
}

TEST(IntegerKey, SurvivesEveryFault) {
  explore_saga([](Choreography& system) { open_booking(system, "booking_id: 7"); }, {.depth = 1});
}

TEST(IntegerKey, IsNeitherZeroNorGenerated) {
  Choreography system;
  EXPECT_THAT([&] { open_booking(system, "booking_id: 0"); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("has no valid key: it is empty or 0")));
  EXPECT_EQ(system.count<Opened>(), 0);
}

TEST(IntegerKey, HoldsOnlyItsOwnDecimalText) {
  const auto holds = [](const std::string& field_name, const std::string& key) {
    EveryKey keys;
    const auto& field = *EveryKey::descriptor()->FindFieldByName(field_name);
    try {
      quadrille::contract::set_key_text(keys, field, key);
    } catch (const quadrille::Error&) {
      return false;
    }
    EXPECT_EQ(quadrille::contract::key_text(keys, field), key);
    return true;
  };
  EXPECT_TRUE(holds("small", "-2147483648") && holds("natural", "4294967295") && holds("text", "007"));
  EXPECT_TRUE(holds("large", "9223372036854775807") && holds("largest", "18446744073709551615"));
  EXPECT_FALSE(holds("small", "2147483648") || holds("natural", "-1") || holds("large", "9223372036854775808"));
  for (const auto* key : {"007", "+7", "7 ", "7.0", "0", "-0", "seven"}) EXPECT_FALSE(holds("large", key)) << key;
}

TEST(IntegerKey, ChangesNoFindingAndNoGraph) {
  auto orchestrated = quadrille::content(quadrille::root() / "framework/docs/guides/orchestration.md");
  orchestrated.erase(orchestrated.find("\nEND\n")).erase(0, orchestrated.find("syntax ="));
  const quadrille::embedded::TemporaryFolder folder;
  const auto results = [&](const std::string& contract) {
    std::ofstream(folder.path() / "saga.proto") << contract;
    const auto checked = quadrille::tool({"check", folder.path()});
    EXPECT_EQ(checked.exit_code, 0) << checked.output;
    return checked.output + quadrille::tool({"graph", folder.path()}).output;
  };
  for (const auto& contract :
       {quadrille::content(quadrille::root() / "contracts/card/card.proto"),
        quadrille::content(quadrille::root() / "tests/unit/short/callback.proto"), orchestrated}) {
    const auto with_integers = std::regex_replace(contract, std::regex(R"(string (\w+_id|locator) )"), "uint64 $1 ");
    ASSERT_NE(with_integers, contract);
    EXPECT_EQ(results(with_integers), results(contract));
  }
}

}  // namespace
}  // namespace numbered
