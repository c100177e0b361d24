#pragma once

#include "quadrille/control/v1/control.pb.h"
#include "runtime/engine/engine.hpp"
#include "runtime/steps/hand.hpp"
#include "runtime/steps/retry_policy.hpp"

#include <condition_variable>
#include <mutex>

namespace quadrille::runtime {

/// Hands past events to a read model. They run as deliveries, through the inbox and the version check, but bypass the
/// stream, so no other subscriber sees them. Destroy it after Engine::stop().
class Backfill final : public JobSource {
 public:
  Backfill(Engine& engine, const RetryPolicy& retry)
      : JobSource({"batch", FaultPoint::recorded, FaultPoint::committed}), engine_(engine), retry_(retry) {}

  /// Waits a few seconds for the steps. Throws Refusal if the participant is no read model. One thread calls it.
  [[nodiscard]] control::v1::BackfillState apply(const control::v1::Backfill& request, const Hand& operator_identity);
  void finished(std::span<const JobPtr> jobs) override;

 private:
  [[nodiscard]] std::vector<Event> subscribed_events(const control::v1::Backfill& request) const;
  [[nodiscard]] std::vector<Event> unapplied(std::vector<Event> events) const;
  /// Submits the events that the inbox does not have, and returns their ids.
  std::set<std::string> start(const std::vector<Event>& events, const Hand& operator_identity);
  [[nodiscard]] bool await_jobs();

  Engine& engine_;
  const RetryPolicy retry_;
  Store& store_ = engine_.context().store;
  const Part& part_ = engine_.context().part;
  std::set<std::string> retried_;  ///< the parked messages of the current request, which get one more try
  bool has_started_ = false;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t running_ = 0;
};

}  // namespace quadrille::runtime
