#pragma once

#include "core/recurring.hpp"
#include "ports/broker.hpp"
#include "ports/store.hpp"
#include "runtime/fencing/lease_keeper.hpp"
#include "telemetry/heartbeats.hpp"
#include "telemetry/log.hpp"

#include <atomic>
#include <mutex>

namespace quadrille::runtime {

class Engine;

/// Notices that a measurement has kept one value for too long.
class StallDetector {
 public:
  /// Longer than the longest retry delay and the default lease time.
  /// In a build with fault points, tests shorten it with QUADRILLE_FAULT_STALL_SECONDS.
  [[nodiscard]] static std::chrono::seconds patience();

  /// An empty `value` means that nothing is waiting.
  [[nodiscard]] bool stalled(const std::string& value);

 private:
  std::string value_;
  std::chrono::steady_clock::time_point since_;
};

/// Decides whether an instance is healthy. /ready and /metrics name its failing checks. Their causes go to the log,
/// `quadrille status` and the console. Thread-safe.
class HealthMonitor {
 public:
  HealthMonitor(Store& store, const Broker& broker, const LeaseKeeper& leases, const telemetry::Heartbeats& heartbeats,
                const Engine* engine);

  struct Verdict {
    bool good = false;
    std::map<std::string, std::string> reasons;  ///< by check: "ok", or the cause
  };
  /// `database` is the result of the caller's own probe. Without it, the last sample counts.
  [[nodiscard]] Verdict readiness(const std::string& database = "") const;
  /// The instance then stays ready while NATS is away, because its events can wait in the outbox.
  void note_that_it_takes_requests() { takes_requests_ = true; }
  /// Takes the result of a check that needs an adapter. An empty cause means that it passed.
  void report(const std::string& check, const std::string& cause);

 private:
  void run();
  void sample();
  void log_causes(const telemetry::Log& log);

  Store& store_;
  const Broker& broker_;
  const LeaseKeeper& leases_;
  const telemetry::Heartbeats& heartbeats_;
  const Engine* const engine_;
  StallDetector outbox_;
  StallDetector timers_;
  std::atomic<bool> others_are_published_ = false;  ///< while the head of the outbox is stalled
  std::atomic<bool> broker_rejects_ = false;        ///< that head
  std::atomic<bool> takes_requests_ = false;
  mutable std::mutex mutex_;
  std::map<std::string, std::string> causes_;
  struct Logged {
    std::string cause;
    std::chrono::steady_clock::time_point at;
  };
  std::map<std::string, Logged> logged_;  ///< by failing check; belongs to the task
  Recurring task_;
};

}  // namespace quadrille::runtime
