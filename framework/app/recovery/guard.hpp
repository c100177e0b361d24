#pragma once

#include "app/recovery/broker_claim.hpp"
#include "app/recovery/database_checks.hpp"
#include "app/recovery/sequence_check.hpp"
#include "app/recovery/stream_repair.hpp"
#include "runtime/service/service.hpp"

namespace quadrille::recovery {

/// Protects an instance against a wrong or restored database and against a broker that has lost data.
class Guard {
 public:
  /// Throws Error(stop) if the participant must not start on this database. The arguments outlive the guard.
  Guard(const runtime::Part& part, Store& store, Broker& broker, const runtime::Settings& settings,
        const telemetry::Log& log);

  /// Checks and repairs until the returned task is destroyed, which must happen before the service is.
  [[nodiscard]] std::unique_ptr<Recurring> watch(runtime::Service& service, runtime::Stopper& stopper);

 private:
  /// Runs a round of checks if one is due. Returns why the instance must stop, or an empty text.
  [[nodiscard]] std::string run(runtime::Service& service, const std::stop_token& stopping);
  void check_streams(runtime::Service& service, const std::stop_token& stopping);
  /// Returns the first fault of the topology; empty if it has none.
  [[nodiscard]] std::string observe(std::vector<StreamRepair::Observation>& all) const;
  /// True if a round would find what the last one did. It costs one request, and no statement.
  [[nodiscard]] bool is_unchanged();
  /// Publishes events again that have expired before a subscriber has read them.
  void serve_missed(const std::stop_token& stopping);
  void doubt_all();
  /// Returns why the instance must stop, or an empty text.
  [[nodiscard]] std::string renew_claim(const std::function<void()>& check = [] {});

  const runtime::Part& part_;
  Store& store_;
  const telemetry::Log& log_;
  const bool tails_log_;
  const Topology topology_;
  jetstream::StreamAdmin admin_;
  MissedEvents missed_;
  const StreamRepair::Context context_;
  const BrokerClaim claim_{part_.name(), store_, admin_, topology_};
  std::chrono::steady_clock::time_point next_claim_;
  std::chrono::steady_clock::time_point doubted_at_ = std::chrono::steady_clock::now();
  LostCommitCheck commits_;
  SequenceCheck sequences_{context_};
  SlotCheck slot_;
  SnapshotCheck snapshot_;
  std::map<std::string, StreamRepair> repairs_;  ///< by stream, while this instance runs the relay
  runtime::StallDetector failures_;
  std::chrono::steady_clock::time_point next_round_;
  std::chrono::steady_clock::time_point checked_at_;
  std::chrono::steady_clock::time_point changed_at_;
  std::string streams_;  ///< their state at the last look
  std::uint64_t reconnects_ = 0;
  bool leads_ = false;
  int faulty_rounds_ = 0;
  bool warned_of_divergence_ = false;
};

}  // namespace quadrille::recovery
