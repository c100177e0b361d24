#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

namespace quadrille::runtime {

/// The engine's constants. They decide which path a job takes and how soon, and never its result. The simulation varies
/// them, so that it reaches rare paths.
struct Tuning {
  using Milliseconds = std::chrono::milliseconds;

  // Queues and batches
  std::size_t max_queued_jobs = 4096;
  std::size_t max_queued_bytes = 32U << 20U;
  std::size_t max_batch_keys = 500;         ///< each needs a place in PostgreSQL's shared lock table
  std::size_t max_batch_bytes = 4U << 20U;  ///< a batch copies its events, and libpq never shrinks its buffers
  Milliseconds second_batch_after{500};     ///< concurrent batches would wait for each other's resources
  Milliseconds idle_event_wait{50};         ///< jobs that need no batch yet wait this long for one,
  std::size_t enough_idle_events = 32;      ///< or for this number, which is below a consumer's window
  Milliseconds backlog_after{1000};         ///< a delivery that has not started by then is stored and acknowledged,
  Milliseconds backlog_for_timers{200};     ///< and while a timer waits, any that has not ended by then
  Milliseconds notice_patience{500};        ///< a notice that has not ended by then is stored and acknowledged
  Milliseconds no_assumptions_for{30'000};  ///< after a wrong one, because it costs a transaction; see Pipeline

  // Workers
  std::uint32_t trial_runs = 3;      ///< quick runs under an attempt, because a step may turn out to call
  Milliseconds quick{10};            ///< a step that takes longer in its own code is slow,
  std::uint32_t slow_by_chance = 8;  ///< once it has done so more often than this in a row
  std::uint32_t quick_rounds = 5;    ///< of `quick` each, for which a loading transaction waits for decisions
  Milliseconds chain_patience{100};  ///< after this, the rest of a chain goes on without its slow job
  std::size_t max_step_threads = 2048;
  /// For Drive::steps, which asks once for each chain: whether its loading transaction gets its decisions. Unset: yes.
  std::function<bool()> finishes_in_time{};

  // SQL
  int reserved_connections = 4;              ///< for batches, the leases, the relay and steps that make no call
  std::uint32_t runs_under_attempt = 100;    ///< after a run that needed its own transaction
  std::uint32_t serial_after_conflict = 16;  ///< see TransactionPlans
  Milliseconds longest_lock_timeout{1600};   ///< see lock_timeout_after()

  // Reruns
  std::size_t max_held_log_lines = 1000;   ///< of one run; further ones are written at once
  std::uint32_t free_contentions = 5;      ///< further ones are failed attempts
  std::uint32_t free_busy_runs = 12;       ///< the same; they take about half a minute
  std::uint32_t commits_before_blame = 2;  ///< then a job's writes are checked separately, to find the job at fault

  /// A step that waits this long for a lock gives up its transaction and runs again later. The time grows with each run
  /// that ended so.
  [[nodiscard]] Milliseconds lock_timeout_after(std::uint32_t busy_runs) const {
    return longest_lock_timeout / (1U << (4 - std::min(busy_runs, 4U)));
  }
};

}  // namespace quadrille::runtime
