#include "memory/memory_store.hpp"

#include "memory/memory_applied_versions.hpp"
#include "memory/memory_calls.hpp"
#include "memory/memory_deadlines.hpp"
#include "memory/memory_deployments.hpp"
#include "memory/memory_inbox.hpp"
#include "memory/memory_keys.hpp"
#include "memory/memory_leases.hpp"
#include "memory/memory_pending_messages.hpp"
#include "memory/memory_quantities.hpp"
#include "memory/memory_sagas.hpp"
#include "memory/tables.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

namespace quadrille::memory {
namespace {

const Event& event_at(const Tables& tables, std::uint64_t position) { return *(*tables.events)[position - 1]; }

class MemoryEventLog final : public EventLog {
 public:
  MemoryEventLog(Tables& tables, TimePoint now) : tables_(tables), now_(now) {}

  [[nodiscard]] std::map<StreamName, History> load_rest(std::span<const StreamRest> streams,
                                                        std::string_view shape) override {
    std::map<StreamName, History> histories;
    for (const auto& [stream, after] : streams) {
      const auto* positions = tables_.streams.find(stream);
      if (positions == nullptr || positions->size() <= after) continue;
      auto& history = histories[stream];
      if (const auto row = tables_.snapshots->find(stream);
          row != tables_.snapshots->end() && row->second.shape == shape && row->second.snapshot.version > after)
        history.snapshot = row->second.snapshot;
      for (auto i = std::max(after, history.snapshot.version); i < positions->size(); ++i)
        history.events.push_back(event_at(tables_, (*positions)[i]));
    }
    return histories;
  }
  void keep(const StreamName& stream, const Snapshot& snapshot, std::string_view shape) override {
    auto& row = tables_.snapshots.change()[stream];
    if (row.shape != shape || row.snapshot.version < snapshot.version) row = {snapshot, std::string(shape)};
  }
  void append(std::vector<Event> events) override {
    carry_out();
    add(events);
  }
  void append_last(std::vector<Event> events) override { std::ranges::move(events, std::back_inserter(last_)); }
  /// What append_last() has left to a later call.
  void carry_out() {
    if (!last_.empty()) add(std::exchange(last_, {}));
  }
  /// What was appended so far, once.
  [[nodiscard]] std::vector<Outbox::Entry> take_recorded() { return std::exchange(recorded_, {}); }
  [[nodiscard]] std::vector<Place> find(std::span<const std::string> ids) override {
    std::vector<Place> places;
    for (std::uint64_t position = 1; position <= tables_.events->size(); ++position) {
      const auto& event = event_at(tables_, position);
      if (std::ranges::find(ids, event.id) == ids.end()) continue;
      places.push_back({event, position, !tables_.outbox->contains(position)});
      places.back().event.payload.clear();
    }
    return places;
  }
  [[nodiscard]] std::vector<std::pair<Position, Event>> read_all(Position after, std::size_t limit) override {
    std::vector<std::pair<Position, Event>> read;
    for (auto position = after.position + 1; position <= tables_.events->size() && read.size() < limit; ++position)
      read.emplace_back(Position{0, position}, event_at(tables_, position));
    return read;
  }

 private:
  void add(std::span<const Event> events) {
    auto& all = tables_.events.change();
    for (const auto& event : events) {
      if (event.stream.key == tables_.refused_key)
        throw Error(Disposition::retry, "an event of '" + event.stream.key + "' is refused (injected by the test)");
      auto& positions = tables_.streams[event.stream];
      if (event.version != positions.size() + 1) throw VersionConflict(event.stream.text());
      auto recorded = std::make_shared<Event>(event);
      recorded->recorded_at = now_;
      recorded_.push_back({all.size() + 1, *recorded});
      all.push_back(std::move(recorded));
      positions.push_back(all.size());
      tables_.outbox.change().insert(all.size());
    }
  }

  Tables& tables_;
  TimePoint now_;
  std::vector<Event> last_;
  std::vector<Outbox::Entry> recorded_;
};

class MemoryOutbox final : public Outbox {
 public:
  explicit MemoryOutbox(Tables& tables) : tables_(tables) {}
  [[nodiscard]] std::vector<Entry> oldest(std::size_t limit) override {
    std::vector<Entry> entries;
    for (const auto position : *tables_.outbox) {
      if (entries.size() == limit) break;
      entries.push_back({position, event_at(tables_, position)});
    }
    return entries;
  }
  [[nodiscard]] std::vector<std::uint64_t> remove(std::span<const std::uint64_t> positions) override {
    for (const auto position : positions) tables_.outbox.change().erase(position);
    return gone(positions);
  }
  [[nodiscard]] std::vector<std::uint64_t> gone(std::span<const std::uint64_t> positions) override {
    std::vector<std::uint64_t> found;
    for (const auto position : positions)
      if (position <= tables_.events->size() && !tables_.outbox->contains(position)) found.push_back(position);
    return found;
  }
  [[nodiscard]] Backlog backlog(std::uint64_t most) override {
    if (tables_.outbox->empty()) return {};
    return {std::min<std::uint64_t>(most, tables_.outbox->size()),
            event_at(tables_, *tables_.outbox->begin()).recorded_at};
  }

 private:
  Tables& tables_;
};

class MemoryAuditTrail final : public AuditTrail {
 public:
  MemoryAuditTrail(Tables& tables, TimePoint now) : tables_(tables), now_(now) {}
  void record(const Entry& entry) override {
    auto& trail = tables_.audit.change();
    trail.push_back(entry);
    trail.back().at = now_;
  }
  [[nodiscard]] std::vector<Entry> newest(std::size_t limit) override {
    std::vector<Entry> entries(tables_.audit->rbegin(), tables_.audit->rend());
    if (entries.size() > limit) entries.resize(limit);
    return entries;
  }

 private:
  Tables& tables_;
  TimePoint now_;
};

}  // namespace

class MemoryTransaction final : public Transaction, private StepSql {
 public:
  explicit MemoryTransaction(MemoryStore& store)
      : store_(store),
        outer_(store.one_transaction_.copy_of_this_thread()),
        alone_(store.one_transaction_),
        tables_(*store.tables_),
        now_(store.clock_.now()) {
    store_.one_transaction_.set_copy(&tables_);
  }
  ~MemoryTransaction() override {
    try {
      if (uses_sql_) store_.own_tables_->sql("ROLLBACK TO SAVEPOINT quadrille_memory", {});
    } catch (const std::exception&) {
      store_.own_tables_.reset();  // the connection is lost, and with it every row of the test
    }
    leave();  // before the copy ends
  }

  EventLog& events() override { return events_; }
  Outbox& outbox() override { return outbox_; }
  Inbox& inbox() override { return inbox_; }
  AppliedVersions& versions() override { return versions_; }
  Deployments& deployments() override { return deployments_; }
  PendingMessages& pending() override { return pending_; }
  Deadlines& deadlines() override { return deadlines_; }
  Quantities& quantities() override { return quantities_; }
  Leases& leases() override { return leases_; }
  IdempotencyKeys& idempotency() override { return keys_; }
  KeyLocks& key_locks() override { return key_locks_; }
  SagaRecords& sagas() override { return sagas_; }
  AuditTrail& audit() override { return audit_; }
  Calls& calls() override { return calls_; }
  std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) override {
    return own_tables().sql(statement, parameters);
  }
  StepSql& step_sql() override { return *this; }
  void savepoint() override {
    saved_ = tables_;
    if (store_.own_tables_) own_tables().savepoint();
  }
  void roll_back_to_savepoint() override {
    tables_.quantities = saved_.value().quantities;
    tables_.holds = saved_.value().holds;
    if (store_.own_tables_) own_tables().roll_back_to_savepoint();
  }
  std::vector<Outbox::Entry> commit() override {
    if (store_.on_moment_) store_.on_moment_(MemoryStore::Moment::before_commit);
    if (store_.commits_ != commits_before_)
      throw Error(Disposition::retry, "the transaction was ended while its process did not run");
    const auto fault = std::exchange(store_.fault_, MemoryStore::Fault::none);
    if (fault == MemoryStore::Fault::before_commit)
      throw Error(Disposition::retry, "commit failed (injected by the test)");
    events_.carry_out();
    if (uses_sql_) store_.own_tables_->sql("RELEASE SAVEPOINT quadrille_memory", {});
    uses_sql_ = false;
    *store_.tables_ = std::move(tables_);
    ++store_.commits_;
    leave();
    if (store_.on_moment_) store_.on_moment_(MemoryStore::Moment::after_commit);
    if (fault == MemoryStore::Fault::after_commit)
      throw Error(Disposition::retry, "commit in doubt (injected by the test)");
    return events_.take_recorded();
  }

 private:
  std::vector<SqlRow> query(std::string_view statement, std::span<const std::string> parameters,
                            Commands earlier) override {
    return own_tables().step_sql().query(statement, parameters, earlier);
  }
  std::optional<std::vector<SqlRow>> try_query(std::string_view statement) override {
    return store_.own_tables_ ? own_tables().step_sql().try_query(statement) : std::nullopt;
  }
  void execute(Commands commands) override {
    if (!commands.empty()) own_tables().step_sql().execute(commands);
  }
  void end() override {
    if (uses_sql_) own_tables().step_sql().end();
  }

  void leave() {
    if (!alone_) return;
    store_.one_transaction_.set_copy(outer_);
    alone_.unlock();
  }
  Transaction& own_tables() {
    if (!store_.own_tables_)
      throw Error(Disposition::stop,
                  "the in-memory store has no SQL; include quadrille/testing/database.hpp, create "
                  "`Database database(\"migrations/PARTICIPANT\");` first, and give Database::store() to the Scenario or "
                  "to Choreography::tables()");
    if (!std::exchange(uses_sql_, true)) store_.own_tables_->sql("SAVEPOINT quadrille_memory", {});
    ++store_.sql_statements_;
    return *store_.own_tables_;
  }

  bool uses_sql_ = false;
  std::optional<Tables> saved_;
  MemoryStore& store_;
  Tables* outer_;  ///< of the transaction that this thread has open already
  std::unique_lock<MemoryStore::Turn> alone_;
  const std::uint64_t commits_before_ = store_.commits_;
  Tables tables_;
  TimePoint now_;
  MemoryEventLog events_{tables_, now_};
  MemoryOutbox outbox_{tables_};
  MemoryInbox inbox_{tables_};
  MemoryAppliedVersions versions_{tables_};
  MemoryDeployments deployments_{tables_};
  MemoryPendingMessages pending_{tables_};
  MemoryDeadlines deadlines_{tables_};
  MemoryQuantities quantities_{tables_};
  MemoryLeases leases_{tables_, now_};
  MemoryIdempotencyKeys keys_{tables_, now_};
  MemoryKeyLocks key_locks_{tables_, now_};
  MemorySagaRecords sagas_{tables_};
  MemoryAuditTrail audit_{tables_, now_};
  MemoryCalls calls_{tables_, now_};
};

MemoryStore::MemoryStore(const Clock& clock) : clock_(clock), tables_(std::make_unique<Tables>()) {}
MemoryStore::~MemoryStore() = default;

std::unique_ptr<Transaction> MemoryStore::begin() {
  if (on_moment_) on_moment_(Moment::before_begin);
  return std::make_unique<MemoryTransaction>(*this);
}

CallRecord MemoryStore::start_call(const CallStart& start) {
  auto* copy = one_transaction_.copy_of_this_thread();
  if (copy == nullptr) return Store::start_call(start);
  const auto write = [&](Tables& tables) {
    MemoryCalls calls(tables, clock_.now());
    MemoryPendingMessages pending(tables);
    return start.write(calls, pending);
  };
  write(*tables_);
  return write(*copy);
}

void MemoryStore::preload(const StreamName& stream, const std::vector<std::shared_ptr<const Event>>& events) {
  if (events.empty()) return;
  const std::scoped_lock alone(one_transaction_);
  auto& all = tables_->events.change();
  auto& positions = tables_->streams[stream];
  for (const auto& event : events) {
    all.push_back(event);
    positions.push_back(all.size());
  }
}

std::shared_ptr<const Event> MemoryStore::last_event_of(const StreamName& stream) {
  const std::scoped_lock alone(one_transaction_);
  const auto* positions = tables_->streams.find(stream);
  if (positions == nullptr || positions->empty()) return nullptr;
  return (*tables_->events)[positions->back() - 1];
}

void MemoryStore::for_each_event(const std::function<void(const Event&)>& visit) {
  const std::scoped_lock alone(one_transaction_);
  for (const auto& event : *tables_->events) visit(*event);
}

std::size_t MemoryStore::unpublished() {
  const std::scoped_lock alone(one_transaction_);
  return tables_->outbox->size();
}

std::map<std::string, Quantities::Quantity> MemoryStore::resources() {
  const std::scoped_lock alone(one_transaction_);
  return *tables_->quantities;
}

std::optional<TimePoint> MemoryStore::next_timer() {
  const std::scoped_lock alone(one_transaction_);
  std::optional<TimePoint> next;
  for (const auto& [id, deadline] : *tables_->deadlines)
    next = std::min(next.value_or(deadline.due_at), deadline.due_at);
  return next;
}

std::optional<TimePoint> MemoryStore::next_waiting() {
  const std::scoped_lock alone(one_transaction_);
  const MemoryPendingMessages pending(*tables_);
  std::optional<TimePoint> next;
  for (const auto& [place, message] : *tables_->waiting)
    if (message.due_at > clock_.now() && message.state != Waiting::parked && pending.is_head(place.first, message))
      next = std::min(next.value_or(message.due_at), message.due_at);
  return next;
}

bool MemoryStore::has_waiting_due(std::string_view consumer, std::span<const std::string> reacts) {
  const std::scoped_lock alone(one_transaction_);
  return !tables_->waiting->empty() &&
         !MemoryPendingMessages(*tables_).take_due(consumer, clock_.now(), 1, reacts, {}).empty();
}

void MemoryStore::ring() {
  const std::scoped_lock lock(mutex_);
  bell_ = true;
  rung_.notify_all();
}

bool MemoryStore::await_ring(std::chrono::milliseconds longest) {
  std::unique_lock lock(mutex_);
  rung_.wait_for(lock, longest, [this] { return bell_; });
  return std::exchange(bell_, false);
}

void MemoryStore::maintain() {
  const std::scoped_lock alone(one_transaction_);
  tables_->keys.erase_if([now = clock_.now()](const auto& row) { return row.second.expires_at <= now; });
  MemoryCalls(*tables_, clock_.now()).expire();
}

void MemoryStore::fail_next_commit(Fault fault) {
  const std::scoped_lock alone(one_transaction_);
  fault_ = fault;
}

void MemoryStore::refuse_events_of(const std::string& key) {
  const std::scoped_lock alone(one_transaction_);
  tables_->refused_key = key;
}

}  // namespace quadrille::memory
