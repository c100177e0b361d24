// The stream of an external service is reset under a participant that imports it.
#include "system/traffic/meter_system.hpp"

namespace quadrille {
namespace {

class ExternalStream : public MeterSystem {
 protected:
  /// Each call publishes the same bytes, so that a new stream has them under the same sequence numbers.
  void publish_readings(std::uint32_t count) {
    for (std::uint32_t number = 1; number <= count; ++number) publish("kitchen", "ada", number);
    sensor_.await_stored();
  }
  void create_stream_again() {
    sensor_.delete_stream();
    sensor_.create_stream();
  }
};

TEST_F(ExternalStream, CreatedAgainWhileTheParticipantRunsLosesNoMessage) {
  publish_readings(5);
  ASSERT_TRUE(has_recorded_all("ledger"));
  create_stream_again();
  publish_readings(8);
  expect_each_applied_once_in_order();
}

TEST_F(ExternalStream, CreatedAgainWhileTheParticipantIsDownLosesNoMessage) {
  publish_readings(5);
  ASSERT_TRUE(has_recorded_all("ledger"));
  stop("ledger");
  create_stream_again();
  publish_readings(3);
  system_.start("ledger");
  expect_each_applied_once_in_order();
}

TEST_F(ExternalStream, FilledAgainRepeatsNoMessageThatHasAnId) {
  publish("kitchen", "ada", 1, "first");
  ASSERT_TRUE(has_recorded_all("ledger"));
  create_stream_again();
  publish("kitchen", "ada", 2, "second");
  sensor_.publish({{"meter", "kitchen"}, {"account", "ada"}, {"number", 1}}, "first");
  publish("kitchen", "ada", 3, "third");
  expect_each_applied_once_in_order();
}

TEST_F(ExternalStream, PurgedLosesNoLaterMessage) {
  publish_readings(5);
  ASSERT_TRUE(has_recorded_all("ledger"));
  sensor_.purge_stream();
  publish_readings(5);
  expect_each_applied_once_in_order();
}

TEST_F(ExternalStream, ReadAgainByANewConsumerRepeatsNoMessage) {
  publish_readings(5);
  ASSERT_TRUE(has_recorded_all("ledger"));
  sensor_.delete_consumer();
  publish("kitchen", "ada", 6);
  expect_each_applied_once_in_order();
}

}  // namespace
}  // namespace quadrille
