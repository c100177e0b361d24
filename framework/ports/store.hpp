#pragma once

#include "core/clock.hpp"
#include "core/event.hpp"
#include "core/stream_name.hpp"
#include "core/timer_change.hpp"
#include "ports/broker.hpp"
#include "ports/calls.hpp"
#include "ports/idempotency_keys.hpp"
#include "ports/key_locks.hpp"
#include "ports/leases.hpp"
#include "ports/quantities.hpp"
#include "ports/saga_records.hpp"
#include "quadrille/error.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The port to the database of one participant. Everything below happens inside one Transaction; a facet is a view of
/// it and lives as long. Every call may throw Error: retry when the database failed (a commit in doubt included: a
/// redelivery meets the inbox row), stop when its set-up is wrong. Two implementations pass tests/adapters/ports/store:
/// framework/postgres and framework/memory.
namespace quadrille {

/// A stream, but for what is known of it already.
struct StreamRest {
  StreamName stream;
  std::uint64_t after = 0;  ///< the newest version that is known
};

/// The state that the events of a stream have led to, as a program has stored it. Losing it costs time, nothing else.
struct Snapshot {
  std::uint64_t version = 0;  ///< of the last event in it; 0: there is none
  std::string state;
};

/// What there is of a StreamRest: its events or, where a snapshot tells what most of them come to, that and the others.
struct History {
  Snapshot snapshot;
  std::vector<Event> events;
};

/// The event store. Events are never changed or removed.
class EventLog {
 public:
  virtual ~EventLog() = default;
  /// The events of each stream in version order, in one call. Streams without events are absent from the answer.
  [[nodiscard]] std::map<StreamName, std::vector<Event>> load(std::span<const StreamName> streams);
  /// The same of what is not known yet, from the newest snapshot of that shape on; an empty shape: from none.
  [[nodiscard]] virtual std::map<StreamName, History> load_rest(std::span<const StreamRest> streams,
                                                                std::string_view shape) = 0;
  /// Keeps a snapshot of the stream instead of an older one, or of one with another shape. Carried out with a later
  /// call, the commit at the latest.
  virtual void keep(const StreamName& stream, const Snapshot& snapshot, std::string_view shape) = 0;
  /// Records the events and queues each in the outbox. Events of one stream are contiguous; the version of the first
  /// is the one expected next. Throws VersionConflict when a stream has moved; the transaction is then over.
  /// `recorded_at` is replaced by the transaction's time.
  virtual void append(std::vector<Event> events) = 0;
  /// The same for events that nothing in this transaction reads again: VersionConflict may come only with a later call,
  /// the commit at the latest.
  virtual void append_last(std::vector<Event> events) = 0;
  /// Where an event is, without its payload.
  struct Place {
    Event event;
    std::uint64_t position = 0;
    bool published = false;  ///< no longer in the outbox
  };
  /// Those of the events that were recorded here.
  [[nodiscard]] virtual std::vector<Place> find(std::span<const std::string> ids) = 0;
  /// A position in commit-safe reading order: opaque, starts at {}.
  struct Position {
    std::uint64_t transaction = 0;
    std::uint64_t position = 0;
    auto operator<=>(const Position&) const = default;
  };
  /// Events after `after`, in an order in which no event can appear later before one already read: events of
  /// transactions that may still have an older one running before them are held back.
  [[nodiscard]] virtual std::vector<std::pair<Position, Event>> read_all(Position after, std::size_t limit) = 0;
};

/// What was recorded but is not known to be at the broker.
class Outbox {
 public:
  virtual ~Outbox() = default;
  struct Entry {
    std::uint64_t position = 0;
    Event event;
  };
  /// The oldest entries by position; within a stream always in version order.
  [[nodiscard]] virtual std::vector<Entry> oldest(std::size_t limit) = 0;
  /// Removes those whose transaction can be seen; answers which are gone, also those that were. A crash of the database
  /// within the next moments may undo the whole transaction, so nothing belongs into it whose effect has to stay.
  [[nodiscard]] virtual std::vector<std::uint64_t> remove(std::span<const std::uint64_t> positions) = 0;
  /// Those of the positions that were recorded, can be seen, and are gone: somebody has published them.
  [[nodiscard]] virtual std::vector<std::uint64_t> gone(std::span<const std::uint64_t> positions) = 0;
  struct Backlog {
    std::uint64_t entries = 0;  ///< counted up to `most`
    std::optional<TimePoint> oldest;
  };
  [[nodiscard]] virtual Backlog backlog(std::uint64_t most) = 0;
};

/// Why a message of the waiting room is not handled yet. Stored: never renumber.
enum class Waiting {
  retry = 1,   ///< its step failed; again at `due_at`
  gap = 2,     ///< an older version of its stream is missing; at `due_at` the wait is over
  behind = 3,  ///< an older message of its stream waits
  parked = 4,  ///< only a person continues it
};

/// A delivery that was taken over from the broker and could not be handled at once, with its original bytes.
struct WaitingMessage {
  std::string message_id;
  StreamName stream;  ///< of the event; empty when the headers could not be read
  std::uint64_t version = 0;
  Waiting state = Waiting::retry;
  std::string reason;
  std::uint32_t attempts = 0;
  TimePoint due_at{};
  ReasonClass reason_class = ReasonClass::technical;
  std::string step;             ///< that failed or has to run; empty if that is not known
  bool stuck = false;           ///< parked, or a compensation past its patience; stays until it is handled or discarded
  TimePoint first_failed_at{};  ///< or came to wait for others, while nothing was tried
  std::uint64_t sequence = 0;   ///< of the delivery
  /// The type of its event where only newer versions of the participant react to it. Its stream has passed it; those
  /// versions handle it before what follows, at once unless it failed there, and to the others it is not there.
  std::string left_type;
  Message message;
  /// Of a fan-out item that runs beside the others of its fan-out: the fan-out, its number and its key, with spaces.
  /// Its stream has passed it too, so it has a `left_type`, but it runs as soon as it is due.
  std::string item{};
};

/// Deduplication and order of what one consumer hears, and the room where deliveries wait in order of their stream.
class Inbox {
 public:
  virtual ~Inbox() = default;
  struct Key {
    std::string message_id;
    TimePoint recorded_at{};  ///< of the event, so that a redelivery has the same partition
  };
  /// Claims each message; answers true where this call did, false where it was claimed before (also within `keys`).
  [[nodiscard]] virtual std::vector<bool> claim(std::string_view consumer, std::span<const Key> keys) = 0;
  /// The newest version applied of each stream, locked until the transaction ends. Absent: none was ever seen.
  [[nodiscard]] virtual std::map<StreamName, std::uint64_t> applied(std::string_view consumer,
                                                                    std::span<const StreamName> streams) = 0;
  virtual void set_applied(std::string_view consumer, const std::map<StreamName, std::uint64_t>& versions) = 0;
  /// The lowest version in the waiting room, for those of the streams that have messages there. Of what was left to
  /// newer versions, the types to which this one `reacts`.
  [[nodiscard]] virtual std::map<StreamName, std::uint64_t> waiting_streams(
      std::string_view consumer, std::span<const StreamName> streams, std::span<const std::string> reacts = {}) = 0;
  /// Adds, or replaces by message id.
  virtual void put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) = 0;
  /// What a poll does not want.
  struct Skipped {
    std::span<const std::string> steps;
    std::span<const std::string> message_ids;
  };
  /// The heads of their streams that can be handled now: those that are due, then those next in version. The steps
  /// take turns, each with its oldest first. Locked; skips what others hold. `reacts`: as above.
  [[nodiscard]] virtual std::vector<WaitingMessage> take_due(std::string_view consumer, TimePoint now,
                                                             std::size_t limit,
                                                             std::span<const std::string> reacts = {},
                                                             const Skipped& skipped = {}) = 0;
  /// Up to `limit` messages after each of these versions of its stream, in version order. Locks nothing.
  [[nodiscard]] virtual std::vector<WaitingMessage> following(std::string_view consumer,
                                                              const std::map<StreamName, std::uint64_t>& versions,
                                                              std::size_t limit) = 0;
  virtual void remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) = 0;
  /// Which messages of the waiting room: those that meet everything that is set.
  struct Filter {
    std::vector<std::string> message_ids{};
    std::string saga_id{};
    std::string reason{};  ///< text in it
    std::optional<ReasonClass> reason_class{};
    bool stuck = false;
    std::pair<TimePoint, std::string> after{};  ///< first_failed_at and id of the last message of the previous page
  };
  /// The oldest failure first. Waits for nobody and locks nothing.
  [[nodiscard]] virtual std::vector<WaitingMessage> look(std::string_view consumer, const Filter& filter,
                                                         std::size_t limit) = 0;
  /// Those of the messages that were claimed.
  [[nodiscard]] virtual std::set<std::string> claimed(std::string_view consumer,
                                                      std::span<const std::string> message_ids) = 0;
  /// One message of the waiting room, locked until the transaction ends.
  [[nodiscard]] virtual std::optional<WaitingMessage> find_waiting(std::string_view consumer,
                                                                   std::string_view message_id) = 0;
  /// The lowest version of the stream in the waiting room, but for what was left to newer versions.
  [[nodiscard]] virtual std::optional<std::uint64_t> oldest_waiting(std::string_view consumer,
                                                                    const StreamName& stream) = 0;
  /// WaitingMessage::item of each message that the stream has passed.
  [[nodiscard]] virtual std::set<std::string> passed_items(std::string_view consumer, const StreamName& stream) = 0;
  struct Count {
    Waiting state = Waiting::retry;
    bool stuck = false;
    ReasonClass reason_class = ReasonClass::technical;
    std::uint64_t messages = 0;
  };
  /// When the broker's durables were made, by name, unless that was noted before; answers what was noted first.
  [[nodiscard]] virtual std::map<std::string, std::string> note_durables(
      const std::map<std::string, std::string>& made) = 0;
  /// Notes that a version of the consumer's program runs, and for which types of events it has steps. To be said again
  /// from time to time.
  virtual void note_version(std::string_view consumer, std::string_view fingerprint,
                            std::span<const std::string> types) = 0;
  /// The types of events for which versions have steps that were first noted after this one, and last within a week.
  [[nodiscard]] virtual std::set<std::string> newer_types(std::string_view consumer, std::string_view fingerprint) = 0;
  /// How many wait of each kind, among the first `most`.
  [[nodiscard]] virtual std::vector<Count> count_waiting(std::string_view consumer, std::uint64_t most) = 0;
};

/// A step that the clock starts.
struct Deadline {
  std::string id;    ///< UUID; the causation of what the step says
  std::string step;  ///< rpc name
  std::string key;   ///< of the aggregate
  std::string saga_id;
  std::string causation_id;  ///< the event of the step that armed it
  std::uint32_t hops = 0;
  std::string traceparent;
  TimePoint due_at{};
  std::uint32_t attempts = 0;
};

class Deadlines {
 public:
  virtual ~Deadlines() = default;
  /// Leaves one that is armed already as it is.
  virtual void arm(std::span<const Deadline> deadlines) = 0;
  /// Moves due_at and attempts of one that is still armed with fewer attempts. False, and nothing done, when it is not.
  virtual bool put_off(const Deadline& deadline) = 0;
  /// What is due of these steps, or of all where none is named, oldest first; locked; skips what others hold.
  [[nodiscard]] virtual std::vector<Deadline> take_due(TimePoint now, std::size_t limit,
                                                       std::span<const std::string> steps = {}) = 0;
  /// Those that are still armed, locked until the transaction ends.
  [[nodiscard]] virtual std::vector<Deadline> find(std::span<const std::string> ids) = 0;
  virtual void remove(std::string_view id) = 0;
  virtual void change(std::span<const TimerChange> changes) = 0;
  /// Of a saga, the next one first.
  [[nodiscard]] virtual std::vector<Deadline> armed(std::string_view saga_id, std::size_t limit) = 0;
  /// Makes what a saga has armed for a step, and what has failed at least `attempts` times, due at `now`, unless it is
  /// already; answers what that is. Waits for one that runs.
  virtual std::vector<Deadline> hurry(std::string_view saga_id, std::string_view step, TimePoint now,
                                      std::uint32_t attempts = 0) = 0;
  struct Backlog {
    std::uint64_t entries = 0;        ///< counted up to `most`
    std::optional<TimePoint> oldest;  ///< when the first is due
  };
  [[nodiscard]] virtual Backlog backlog(std::uint64_t most) = 0;
};

/// What people did. Never changed or removed.
class AuditTrail {
 public:
  virtual ~AuditTrail() = default;
  struct Entry {
    std::string who;
    std::string act;
    std::string consumer;
    std::string message_id;
    std::string why;
    TimePoint at{};          ///< set by the store
    std::string original{};  ///< bytes that an edit replaced
  };
  virtual void record(const Entry& entry) = 0;
  /// The newest first.
  [[nodiscard]] virtual std::vector<Entry> newest(std::size_t limit) = 0;
};

/// One row of a query by step.sql(); absent for SQL NULL.
using SqlRow = std::vector<std::optional<std::string>>;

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
  };
  bool leases_held = false;  ///< false: the rest is of no use
  std::vector<bool> claimed{};
  std::map<StreamName, std::uint64_t> applied{};
  std::map<StreamName, std::uint64_t> waiting{};  ///< of the streams heard
  std::map<StreamName, History> histories{};
  std::vector<CallRecord> calls{};  ///< Calls::of_jobs()
};

/// What commits before a call is made.
struct CallStart {
  CallRecord record;
  bool reopens = false;               ///< see Calls::start()
  std::vector<CallRecord> earlier{};  ///< the results of the step's calls so far
  std::optional<Deadline> timer{};    ///< resumes a command that its client does not send again

  /// Returns what Calls::start() returns.
  CallRecord write(Calls& calls, Deadlines& deadlines) const;
};

class HistoryStore;

/// One transaction; rolls back unless committed. Used by one thread.
class Transaction {
 public:
  virtual ~Transaction() = default;
  virtual EventLog& events() = 0;
  virtual Outbox& outbox() = 0;
  virtual Inbox& inbox() = 0;
  virtual Deadlines& deadlines() = 0;
  virtual Quantities& quantities() = 0;
  virtual Leases& leases() = 0;
  virtual IdempotencyKeys& idempotency() = 0;
  virtual KeyLocks& key_locks() = 0;
  virtual SagaRecords& sagas() = 0;
  virtual AuditTrail& audit() = 0;
  virtual Calls& calls() = 0;
  /// Null for a store that does not outlive its process.
  virtual HistoryStore* history() { return nullptr; }
  /// Leases::verify, Inbox::claim, applied and waiting_streams, EventLog::load_rest: where the store is another
  /// process, in one way there and back.
  [[nodiscard]] virtual BatchStart start_batch(const BatchStart::Question& question);
  /// A statement of the service's own, with parameters, never spliced text. Error(stop) where the store has no SQL.
  virtual std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) = 0;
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
  /// Removes from the outbox what is at the broker, in a transaction of its own, provided that the lease is held;
  /// answers what Outbox::remove would, or nothing where the lease is another's.
  [[nodiscard]] virtual std::optional<std::vector<std::uint64_t>> remove_published(
      std::span<const std::uint64_t> positions, const Lease& lease, std::string_view owner);
  /// Commits the start at once, even if the caller has a transaction open. Returns what Calls::start() returns.
  [[nodiscard]] virtual CallRecord start_call(const CallStart& start);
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
