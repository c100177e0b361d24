#include "app/recovery/event_shapes.hpp"

#include "stall.hpp"

namespace stall {
namespace {

using ::testing::HasSubstr;

/// The stored shapes are changed as if an earlier program had had another contract.
class EventShapes : public Stall {
 protected:
  EventShapes() {
    start();
    quadrille::recovery::require_same_shapes(*store_, quadrille::runtime::Part(counter_));
  }
  std::string objection_after(const std::string& change, const std::string& type = "stall.Placed") {
    as_owner("UPDATE quadrille.shapes SET " + change + " WHERE type = '" + type + "'");
    try {
      quadrille::recovery::require_same_shapes(*store_, quadrille::runtime::Part(counter_));
      return {};
    } catch (const quadrille::Error& error) {
      return error.what();
    }
  }
  void record_an_event() {
    ASSERT_EQ(
        send({.method = "POST", .path = "/orders", .headers = {{"Idempotency-Key", "1"}}, .body = R"({"id": "1"})"})
            .status,
        201);
  }
};

TEST_F(EventShapes, ARenumberedFieldStopsTheStart) {
  record_an_event();
  EXPECT_THAT(objection_after("number = 7"), HasSubstr("stall.Placed.id had the number 7 and now has 1"));
}

TEST_F(EventShapes, ARetypedFieldStopsTheStart) {
  record_an_event();
  EXPECT_THAT(objection_after("kind = 'int64'"), HasSubstr("was int64 id and now is string id"));
}

TEST_F(EventShapes, ACommandCountsBecauseANoticeIsStored) {
  record_an_event();
  EXPECT_THAT(objection_after("number = number + 10", "stall.Order"), HasSubstr("stall.Order.id had the number 11"));
}

TEST_F(EventShapes, ARenamedOrRemovedFieldIsHarmless) {
  record_an_event();
  EXPECT_EQ(objection_after("number = 9, name = 'removed'"), "");
  EXPECT_EQ(objection_after("name = 'former_' || name"), "");
}

TEST_F(EventShapes, MayChangeBeforeTheFirstEvent) { EXPECT_EQ(objection_after("number = 7"), ""); }

}  // namespace
}  // namespace stall
