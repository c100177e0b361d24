#pragma once

#include "jetstream/stream_admin.hpp"
#include "ports/store.hpp"
#include "runtime/control/health_monitor.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::recovery {

/// Claims a database that has no owner yet. Throws Error(stop) if it belongs to another participant.
void claim_database(Store& store, const std::string& participant);

/// Throws Error(stop) if the database lacks events that the participant has published, or its recovery is unfinished.
void refuse_restored_database(Store& store, const runtime::Part& part, const jetstream::StreamAdmin& admin,
                              const Topology& topology);

/// Whether one of the participant's newest events in the stream is in this database.
[[nodiscard]] bool has_published(Store& store, const runtime::Part& part, const jetstream::StreamAdmin& admin,
                                 const Topology& topology);

/// Notices when a restore or an asynchronous failover takes commits away from a running instance.
class LostCommitCheck {
 public:
  /// The reason to stop; empty if there is none.
  [[nodiscard]] std::string run(Store& store);

 private:
  std::string server_;
  std::string newest_event_;
};

/// Notices when the replication slot of a log-tailing relay stops advancing.
class SlotCheck {
 public:
  /// The cause; empty if the slot is healthy.
  [[nodiscard]] std::string run(Store& store);

 private:
  runtime::StallDetector detector_;
  std::string confirmed_;
  std::string newest_event_;  ///< when the slot reached `confirmed_`
};

/// Notices when an old snapshot, such as that of a backup, keeps vacuum from removing many rows.
class SnapshotCheck {
 public:
  /// The cause; empty if there is no such snapshot.
  [[nodiscard]] std::string run(Store& store);

 private:
  runtime::StallDetector detector_;
  std::string oldest_;
  std::uint64_t dead_before_ = 0;  ///< rows updated or deleted when that snapshot was first seen
};

}  // namespace quadrille::recovery
