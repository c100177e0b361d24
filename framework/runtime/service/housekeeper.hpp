#pragma once

#include "core/recurring.hpp"
#include "ports/outbox_source.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/pending/superseded.hpp"
#include "runtime/webhooks/notice_health.hpp"

namespace quadrille::runtime {

/// The work that no saga waits for: it prunes the store, reports expired holds and unclaimed
/// messages, releases superseded ones, and samples the database for metrics.
class Housekeeper {
 public:
  Housekeeper(Engine& engine, OutboxSource& source, NoticeHealth& notices);

  /// Does the chores that are due. Returns false once the process has to stop.
  bool step();

 private:
  using SteadyTime = std::chrono::steady_clock::time_point;
  static constexpr std::uint64_t max_counted_rows = 100'000;  ///< so that a large backlog does not slow the sampling

  /// A chore that fails keeps no other from running.
  bool run_if_due(SteadyTime& next, std::chrono::milliseconds interval, const std::function<void()>& chore);
  /// Sets the gauges, and notes which other chores have work.
  void sample();
  void sample_outbox(Transaction& transaction) const;
  void sample_pending(Transaction& transaction);
  /// Warns once about each hold that has expired.
  void sample_holds(Transaction& transaction);
  void sample_calls() const;
  void sample_providers(Transaction& transaction, bool may_have_waits);

  const Engine::Context& context_;
  OutboxSource& source_;
  NoticeHealth& notices_;
  const std::chrono::milliseconds prune_interval_;
  UncountedRuns& uncounted_;
  UnclaimedWork unclaimed_;
  std::optional<SupersededMessages> superseded_;  ///< empty in the test kit, where a parked message is a finding
  bool has_blocked_messages_ = false;
  bool has_stuck_messages_ = false;
  std::map<std::string, AwayProvider> away_;
  TimePoint reported_until_{};  ///< holds that expired until then have been logged
  SteadyTime next_sample_;
  SteadyTime next_report_;
  SteadyTime next_prune_;
  SteadyTime next_calls_{};
  Recurring task_;
};

}  // namespace quadrille::runtime
