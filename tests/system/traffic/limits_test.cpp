// Traffic of several times each internal limit, through PostgreSQL and NATS.
#include "runtime/engine/tuning.hpp"
#include "system/traffic/meter_system.hpp"

namespace quadrille {
namespace {

class HeavyTraffic : public MeterSystem {
 protected:
  /// Each participant finds all of its messages at once, as after an outage.
  void deliver_as_backlog(const std::function<void()>& publish_all) {
    stop("ledger");
    stop("audit");
    publish_all();
    sensor_.await_stored();
    system_.start("ledger");
    ASSERT_TRUE(has_recorded_all("ledger"));
    system_.start("audit");
    expect_each_applied_once_in_order();
  }

  const runtime::Tuning tuning_;
};

// This also exceeds a pull (128), a consumer's window (256), the receiver's queue (2,000), the keys of a batch (500),
// the relay's offers (5,000) and the streams that it remembers (10,000).
TEST_F(HeavyTraffic, OnManyKeysIsAppliedOnceInOrder) {
  const auto keys = 3 * tuning_.max_queued_jobs;
  deliver_as_backlog([&] {
    for (std::size_t key = 0; key < keys; ++key) {
      const auto name = std::to_string(key);
      publish(name, name, 1);
      if (key % 100 == 99) publish("0", "0", static_cast<std::uint32_t>(key));
    }
  });
}

// The restart makes both participants read the account's events in pages of 500.
TEST_F(HeavyTraffic, OnOneKeyIsAppliedOnceInOrder) {
  constexpr int meters = 160;
  const auto publish_round = [&](std::uint32_t number) {
    for (int meter = 0; meter < meters; ++meter) publish(std::to_string(meter), "ada", number);
  };
  deliver_as_backlog([&] {
    for (std::uint32_t number = 1; number <= 10; ++number) publish_round(number);
  });
  deliver_as_backlog([&] { publish_round(11); });
}

// This also exceeds the bytes that the receiver queues, the relay is offered and one read of the outbox returns (8
// MiB).
TEST_F(HeavyTraffic, OfLargeEventsIsAppliedOnceInOrder) {
  const std::string note(256U << 10U, 'x');
  const auto readings = 6 * tuning_.max_batch_bytes / note.size();
  deliver_as_backlog([&] {
    for (std::uint32_t number = 1; number <= readings; ++number) {
      const auto name = std::to_string(number % 48);
      publish(name, name, number, "", note);
    }
  });
}

}  // namespace
}  // namespace quadrille
