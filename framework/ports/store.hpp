#pragma once

#include "core/clock.hpp"
#include "core/stream_name.hpp"
#include "ports/applied_versions.hpp"
#include "ports/audit_trail.hpp"
#include "ports/broker.hpp"
#include "ports/calls.hpp"
#include "ports/deployments.hpp"
#include "ports/event_store.hpp"
#include "ports/idempotency_keys.hpp"
#include "ports/inbox.hpp"
#include "ports/key_locks.hpp"
#include "ports/leases.hpp"
#include "ports/outbox.hpp"
#include "ports/outlook.hpp"
#include "ports/pending_messages.hpp"
#include "ports/quantities.hpp"
#include "ports/saga_records.hpp"
#include "ports/pending_timer.hpp"
#include "ports/step_sql.hpp"
#include "quadrille/error.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The port to the database of one participant. Everything below happens inside one Transaction; a facet is a view of
/// it and lives as long. Every call may throw Error: retry when the database failed (a commit in doubt included: a
/// redelivery meets the inbox row), stop when its set-up is wrong. Two implementations pass tests/adapters/ports/store:
/// framework/postgres and framework/memory.
namespace quadrille {

/// The consumer name and the id of a pending message.
using PendingName = std::pair<std::string, std::string>;

/// What a batch of deliveries has to know before its steps can run.
struct BatchStart {
  struct Question {
    std::span<const Lease> leases;  ///< that have to be held
    std::string_view owner;         ///< of the leases
    std::string_view consumer;
    std::span<const Inbox::Key> keys;        ///< to claim
    std::span<const StreamName> heard;       ///< by their newest applied version
    std::span<const StreamRest> aggregates;  ///< to load
    std::string_view shape;                  ///< of their snapshots; empty: they have none
    std::span<const std::string> reacts{};   ///< to which types of events this version does
    std::span<const std::string> keys_of_calls{};
    std::span<const std::string> commands{};
    std::span<const IdempotencyKeys::Name> requests{};
    std::span<const PendingName> pending{};       ///< to lock, in this order
    std::span<const StreamRest> whole_streams{};  ///< to load without snapshots
    std::string_view notice_queue{};
    std::span<const StreamName> notice_streams{};
    std::span<const std::string> notice_aggregates{};
  };
  /// The limit of `notices_in_line` for each aggregate.
  static constexpr std::size_t max_notices_in_line = 50;

  bool leases_held = false;  ///< false: the rest is of no use
  std::vector<bool> claimed{};
  std::map<StreamName, std::uint64_t> applied{};
  std::map<StreamName, std::uint64_t> waiting{};  ///< of the streams heard
  std::map<StreamName, History> histories{};
  std::vector<CallRecord> calls{};  ///< Calls::of_jobs()
  IdempotencyKeys::Entries responses{};
  std::map<PendingName, std::optional<WaitingMessage>> pending{};
  std::map<StreamName, History> first_pages{};  ///< of the whole streams
  std::map<StreamName, std::uint64_t> oldest_notices{};
  std::vector<WaitingMessage> notices_in_line{};  ///< PendingMessages::notices_in_line()
};

/// What commits before a call is made.
struct CallStart {
  CallRecord record;
  bool reopens = false;               ///< see Calls::start()
  std::vector<CallRecord> earlier{};  ///< the results of the step's calls so far
  std::optional<WaitingMessage> retry{};  ///< resumes a command that its client does not send again

  /// Returns what Calls::start() returns.
  CallRecord write(Calls& calls, PendingMessages& pending) const;
};

class HistoryStore;
class Pipeline;

/// One transaction; rolls back unless committed. Used by one thread.
class Transaction {
 public:
  virtual ~Transaction() = default;
  virtual EventLog& events() = 0;
  virtual Outbox& outbox() = 0;
  virtual Inbox& inbox() = 0;
  virtual AppliedVersions& versions() = 0;
  virtual PendingMessages& pending() = 0;
  virtual Deployments& deployments() = 0;
  virtual Deadlines& deadlines() = 0;
  virtual Quantities& quantities() = 0;
  virtual Leases& leases() = 0;
  virtual IdempotencyKeys& idempotency() = 0;
  virtual KeyLocks& key_locks() = 0;
  virtual SagaRecords& sagas() = 0;
  virtual AuditTrail& audit() = 0;
  virtual Calls& calls() = 0;
  virtual StepSql& step_sql() = 0;
  /// Null for a store that does not outlive its process.
  virtual HistoryStore* history() { return nullptr; }
  /// Null for a store whose answers cost no round trip.
  virtual Pipeline* pipeline() { return nullptr; }
  /// Leases::verify, Inbox::claim, AppliedVersions::applied, PendingMessages::waiting_streams, EventLog::load_page:
  /// where the store is another process, in one way there and back.
  [[nodiscard]] virtual BatchStart start_batch(const BatchStart::Question& question);
  /// A statement of the service's own, with parameters, never spliced text. Error(stop) where the store has no SQL.
  virtual std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) = 0;
  /// Marks the state of the counted resources and of the service's own tables, and returns to the newest mark.
  virtual void savepoint() { sql("SAVEPOINT quadrille_step", {}); }
  virtual void roll_back_to_savepoint() { sql("ROLLBACK TO SAVEPOINT quadrille_step", {}); }
  /// From now on, a statement that waits this long for a lock throws Busy. Zero removes the limit. A limit that the
  /// service has set itself stays.
  virtual void limit_lock_waits(std::chrono::milliseconds /*longest*/) {}
  /// Throws now what the commit would throw because of what was done so far: statements that failed, constraints that
  /// are looked at last, a connection that is gone.
  virtual void check() {}
  /// Answers what was appended, as a relay would find it in the outbox.
  virtual std::vector<Outbox::Entry> commit() = 0;
};

/// Thread-safe; transactions of different threads run at the same time.
class Store {
 public:
  virtual ~Store() = default;
  [[nodiscard]] virtual std::unique_ptr<Transaction> begin() = 0;
  /// By the store's own clock, which all instances of a participant share.
  [[nodiscard]] virtual TimePoint now() = 0;
  /// Renews the outlook, and returns now(). One thread calls it about once a second.
  virtual TimePoint survey() { return now(); }
  /// Does not wait. Without a recent survey, it rules nothing out.
  [[nodiscard]] virtual Outlook outlook() const { return {}; }
  /// Removes from the outbox what is at the broker, in a transaction of its own, provided that the lease is held;
  /// answers what Outbox::remove would, or nothing where the lease is another's.
  [[nodiscard]] virtual std::optional<std::vector<std::uint64_t>> remove_published(
      std::span<const std::uint64_t> positions, const Lease& lease, std::string_view owner);
  /// Commits the start at once, even if the caller has a transaction open. Returns what Calls::start() returns.
  [[nodiscard]] virtual CallRecord start_call(const CallStart& start);
  /// While the result lives, start_call() does not have to wait for a connection pooler.
  [[nodiscard]] virtual std::shared_ptr<void> prepare_for_calls() { return nullptr; }
  /// Tells relays in other processes that the outbox has grown. Cheap; coalesced to one signal every few milliseconds.
  virtual void ring() = 0;
  /// Housekeeping that may run at any time, about once an hour: partitions of the inbox made ahead and dropped past
  /// their retention, expired idempotency keys removed.
  virtual void maintain() = 0;
  /// Leaves alone for some minutes what waits behind others, as long as these wait: whoever looks for what is due would
  /// look at each of them each time. Good every few seconds.
  virtual void rest_what_is_behind() {}
  /// Waits until another process rings, at most this long. True when it did. One thread at a time.
  virtual bool await_ring(std::chrono::milliseconds longest) = 0;
};
}  // namespace quadrille
