#pragma once

#include "runtime/engine/engine.hpp"
#include "runtime/engine/polled_jobs.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// Submits the timers that are due to the engine; several instances may do so at once.
/// Destroy it after Engine::stop().
class Sweeper final : public JobSource {
 public:
  struct Settings {
    std::chrono::milliseconds interval{200};
  };

  Sweeper(Engine& engine, const RetryPolicy& retry, Settings settings);

  /// Goes round once; how long to wait before the next time. Nothing once it has stopped for good.
  std::optional<std::chrono::milliseconds> step();
  /// Submits nothing more.
  void stop() { polled_.stop(); }
  void finished(std::span<const JobPtr> jobs) override;

 private:
  /// How many timers were submitted.
  [[nodiscard]] std::size_t sweep();

  Engine& engine_;
  const Part& part_;
  Store& store_;
  const Clock& clock_;
  const telemetry::Log& log_;
  telemetry::Instruments& instruments_;
  const RetryPolicy& retry_;
  const Settings settings_;
  PolledJobs polled_;
};

}  // namespace quadrille::runtime
