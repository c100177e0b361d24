// How the events of a join are collected, and what its step receives.
#include "runtime/work/join.hpp"

#include "core/scope.hpp"
#include "core/sha256.hpp"
#include "memory/memory_store.hpp"
#include "runtime/work/event_handler.hpp"
#include "support/patterns/basket/steps.hpp"
#include "telemetry/log.hpp"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

namespace quadrille::runtime {
namespace {

class Gathers : public ::testing::Test {
 protected:
  struct Database final : StepDatabase {
    explicit Database(Store& its_store) : store(its_store) {}
    void use(const std::function<void(Transaction&)>& operation) override {
      const auto transaction = store.begin();
      operation(*transaction);
      transaction->commit();
    }
    void write(const std::function<void(Transaction&)>& operation) override {
      if (before_write) std::exchange(before_write, nullptr)();
      use(operation);
    }
    Store& store;
    std::function<void()> before_write;
  };

  static Scope item(std::uint32_t number, std::uint32_t count = 2, const std::string& fan_out = "first") {
    Scope scope;
    scope.enter_item(fan_out, {number, count});
    return scope;
  }
  /// The step's input in short, or "waits", or the error.
  std::string arrive(const std::string& event, Scope scope, Cause cause = {.key = "a", .saga_id = "saga"}) try {
    basket::Results trigger;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(event, &trigger));
    cause.traceparent = scope.into("00-0123456789abcdef0123456789abcdef-0123456789abcdef-01");
    Join join(part_.step("Decide"), database_);
    const auto* whole = dynamic_cast<const basket::Results*>(join.arrive(trigger, cause, scope));
    if (whole == nullptr) return "waits";
    after_ = Scope::of(cause.traceparent);
    EXPECT_EQ(scope.into(cause.traceparent), cause.traceparent);
    std::string input = whole->has_placed() ? "placed" : "";
    for (const auto& one : whole->reserved()) input += " +" + one.sku();
    for (const auto& one : whole->missed()) input += " -" + one.sku();
    return input;
  } catch (const Error& error) {
    return (error.disposition() == Disposition::park ? "parks: " : "again: ") + std::string(error.what());
  }
  std::string placed(const Scope& scope = item(0)) { return arrive("placed {}", scope); }
  std::string reserved(const std::string& sku, const Scope& scope) {
    return arrive("reserved { sku: '" + sku + "' }", scope);
  }

  basket::Baskets baskets_;
  const Part part_{baskets_};
  memory::MemoryStore store_{system_clock()};
  Database database_{store_};
  Scope after_;
};

TEST_F(Gathers, GiveTheResultsInTheOrderOfTheirItemsAndOnlyOnce) {
  for (std::uint32_t number = 11; number > 1; --number)
    EXPECT_EQ(reserved(std::to_string(number), item(number, 11)), "waits");
  EXPECT_EQ(reserved("2", item(2, 11)), "waits") << "a repeated event fills no further place";
  EXPECT_EQ(placed(item(0, 11)), "waits");
  EXPECT_EQ(arrive("missed { sku: '1' }", item(1, 11)), "placed +2 +3 +4 +5 +6 +7 +8 +9 +10 +11 -1");
  EXPECT_EQ(arrive("missed { sku: '1' }", item(1, 11)), "waits");
  EXPECT_EQ(placed(item(0, 0, "empty")), "placed");
}

TEST_F(Gathers, KeepTheirEventsInTheQueueOfTheirStream) {
  basket::Reserved content;
  content.set_id("a");
  Event event{.type = "basket.Reserved"};
  event.stream = {"stock", "pen"};
  event.traceparent = item(1).into("00-0123456789abcdef0123456789abcdef-0123456789abcdef-01");
  event.payload = content.SerializeAsString();
  const telemetry::Log log("baskets", telemetry::Level::off, telemetry::Format::text);
  const auto targets = EventHandler(part_, log).targets(event);
  EXPECT_EQ(targets.keys, std::set<std::string>{"a"});
  EXPECT_EQ(targets.item.number, 0U);
}

TEST_F(Gathers, KeepSagasAndFanOutsApart) {
  EXPECT_EQ(placed(item(0, 1)), "waits");
  EXPECT_EQ(reserved("later", item(1, 1, "second")), "waits");
  EXPECT_EQ(arrive("reserved { sku: 'foreign' }", item(1, 1), {.key = "a", .saga_id = "other"}), "waits");
  EXPECT_EQ(arrive("reserved { sku: 'whole' }", item(1, 1), {.key = "a", .saga_id = "saga", .joined = true}),
            " +whole");
  EXPECT_EQ(reserved("own", item(1, 1)), "placed +own");
  EXPECT_EQ(placed(item(0, 1, "second")), "placed +later");
}

TEST_F(Gathers, LeaveTheItemWithTheLatestMarksOfAllEvents) {
  const auto marked = [](Scope scope, const std::string& step, std::uint32_t count) {
    scope.set_mark(Scope::mark_id(step), count);
    return scope;
  };
  EXPECT_EQ(placed(marked(item(0), "Place", 1)), "waits");
  EXPECT_EQ(reserved("x", marked(item(1), "Reserve", 3)), "waits");
  EXPECT_EQ(reserved("y", marked(item(2), "Reserve", 2)), "placed +x +y");
  EXPECT_TRUE(after_.empty());
  EXPECT_EQ(after_.mark(Scope::mark_id("Place")), 1U);
  EXPECT_EQ(after_.mark(Scope::mark_id("Reserve")), 3U);
}

TEST_F(Gathers, RunAgainIfAnotherEventChangesWhatTheyHaveRead) {
  const std::string again = "again: another event has arrived at join Decide";
  database_.before_write = [this] { EXPECT_EQ(placed(), "waits"); };
  EXPECT_EQ(reserved("x", item(1)), "waits") << "it is still incomplete";
  database_.before_write = [this] { EXPECT_EQ(reserved("y", item(2)), "placed +x +y"); };
  EXPECT_EQ(reserved("y", item(2)), again);
  database_.before_write = [this] { EXPECT_EQ(placed(item(0, 1, "second")), "waits"); };
  EXPECT_EQ(reserved("z", item(1, 1, "second")), again);
  EXPECT_EQ(reserved("z", item(1, 1, "second")), "placed +z");
}

TEST_F(Gathers, ParkAnEventThatCouldNeverMeetTheOthers) {
  const std::string advice =
      " a fan-out; run `quadrille check`, and make every service in between forward the tracestate header";
  for (const auto& scope : {Scope(), item(0)})
    EXPECT_EQ(reserved("x", scope),
              "parks: step Decide gathers Reserved, but this event does not come from an item of" + advice);
  for (const auto& scope : {Scope(), item(1)})
    EXPECT_EQ(
        placed(scope),
        "parks: step Decide gathers Placed, but this event does not come from an event that accompanies" + advice);
  EXPECT_EQ(placed(), "waits");
  EXPECT_EQ(arrive("reserved {}", item(1), {.key = "b", .saga_id = "saga"}),
            "parks: step Decide gathers this fan-out under the key 'a', but this event has 'b'; give all results the "
            "same value in their key field");
}

TEST_F(Gathers, ParkTheLastEventIfAStoredOneCannotBeRead) {
  const auto id = "Decide/" + sha256("saga\na\n" + item(0).leave_item());
  database_.use([&](Transaction& other) { other.sagas().add_arrival(id, {"field 1", "saga", "", "\xff"}); });
  EXPECT_EQ(reserved("x", item(1, 1)),
            "parks: a stored event of join Decide no longer fits basket.Results; restore the field numbers of that "
            "message");
}

}  // namespace
}  // namespace quadrille::runtime
