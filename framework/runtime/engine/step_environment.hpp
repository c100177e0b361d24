#pragma once

#include "runtime/common/places.hpp"
#include "runtime/common/step_limits.hpp"
#include "runtime/engine/commit/batch_resources.hpp"
#include "runtime/engine/commit/key_guard.hpp"
#include "runtime/engine/commit/uncounted_runs.hpp"
#include "runtime/engine/scheduling/backlog_mark.hpp"
#include "runtime/engine/step_sql/transaction_plans.hpp"
#include "runtime/fencing/lease_keeper.hpp"
#include "runtime/waits/notice_waits.hpp"
#include "runtime/work/event_handler.hpp"

namespace quadrille::runtime {

/// What the workers and the transactions of one instance share.
struct StepEnvironment {
  const Part& part;
  const EventHandler& handler;
  Store& store;
  const LeaseKeeper& leases;
  const Clock& clock;
  const Tuning& tuning;
  const Limits limits;
  const StepLimits step_limits;
  const std::uint32_t max_crashes;
  const int step_connections;
  NoticeWaits notice_waits;
  // The workers' shares of the connections. Slow steps leave one for other SQL, and SQL one for the framework.
  Places slow_connections{step_connections};
  Places sql_connections{step_connections + 1};
  Places reading_connections{1};
  TransactionPlans plans{tuning};
  BacklogMark backlog;
  Orphans orphans;
  UncountedRuns uncounted;
  KnownBalances balances;
  std::recursive_mutex service_mutex;
  std::mutex cache_mutex;
  KnownAggregates cache{2'000, 16U << 20U};

  /// Held while steps run. Locks nothing unless the settings allow only one step at a time.
  [[nodiscard]] std::unique_lock<std::recursive_mutex> lock_service() {
    const auto limit = step_limits.find(all_steps);
    if (limit == step_limits.end() || limit->second.concurrency > 1) return {};
    return std::unique_lock(service_mutex);
  }
};

}  // namespace quadrille::runtime
