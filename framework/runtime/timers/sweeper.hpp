#pragma once

#include "runtime/delivery/left_to_newer.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/engine/polled_jobs.hpp"
#include "runtime/steps/retry_policy.hpp"

#include <thread>

namespace quadrille::runtime {

/// Submits the timers that are due to the engine; several instances may do so at once. Also maintains the store,
/// reports expired holds and samples the database for metrics. Destroy it after Engine::stop().
class Sweeper final : public JobSource {
 public:
  struct Settings {
    std::chrono::milliseconds interval{200};
    std::chrono::milliseconds housekeeping{std::chrono::hours(1)};
    std::chrono::milliseconds sampling{2000};  ///< how often the database is asked for what /metrics shows
    /// Bytes of log kept for the relay, sampled too.
    std::function<std::optional<std::uint64_t>()> log_kept = [] { return std::nullopt; };
  };

  Sweeper(Engine& engine, const RetryPolicy& retry, Settings settings);

  /// Goes round once; how long to wait before the next time. Nothing once it has stopped for good.
  std::optional<std::chrono::milliseconds> step();
  /// Submits nothing more.
  void stop() { thread_ = std::jthread(); }
  void finished(std::span<const JobPtr> jobs) override;

 private:
  void run(const std::stop_token& stopping);
  /// How many timers were submitted.
  [[nodiscard]] std::size_t sweep();
  void sample();

  Engine& engine_;
  const Part& part_;
  Store& store_;
  const Clock& clock_;
  const telemetry::Log& log_;
  telemetry::Instruments& instruments_;
  const RetryPolicy& retry_;
  const Settings settings_;
  const TimePoint started_at_;
  TimePoint reported_until_{};  ///< holds that expired until then have been logged
  PolledJobs polled_;
  UnclaimedWork unclaimed_;
  std::chrono::steady_clock::time_point next_housekeeping_;
  std::chrono::steady_clock::time_point next_sample_;
  std::jthread thread_;
};

}  // namespace quadrille::runtime
