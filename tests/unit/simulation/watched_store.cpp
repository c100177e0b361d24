#include "unit/simulation/watched_store.hpp"

#include "ports/pipeline.hpp"
#include "runtime/exports/exports.hpp"

#include <algorithm>
#include <iterator>

namespace simulation {
namespace {

using namespace quadrille;

class WatchedEvents final : public EventLog {
 public:
  WatchedEvents(EventLog& inner, Ledger& ledger, std::size_t page) : inner_(inner), ledger_(ledger), page_(page) {}
  [[nodiscard]] std::map<StreamName, quadrille::History> load_rest(std::span<const StreamRest> streams,
                                                                   std::string_view shape) override {
    return inner_.load_rest(streams, shape);
  }
  [[nodiscard]] std::map<StreamName, quadrille::History> load_page(std::span<const StreamRest> streams,
                                                                   std::string_view shape) override {
    auto histories = inner_.load_rest(streams, shape);
    for (auto& [stream, history] : histories) {
      history.has_more = history.events.size() >= page_;  // PostgreSQL does not look beyond a full page either
      if (history.has_more) history.events.resize(page_);
    }
    return histories;
  }
  void keep(const StreamName& stream, const Snapshot& snapshot, std::string_view shape) override {
    inner_.keep(stream, snapshot, shape);
  }
  void append(std::vector<Event> events) override {
    inner_.append(events);
    std::ranges::move(events, std::back_inserter(ledger_.work.said));
  }
  void append_last(std::vector<Event> events) override {
    inner_.append_last(events);
    std::ranges::move(events, std::back_inserter(ledger_.work.said));
  }
  [[nodiscard]] std::vector<Place> find(std::span<const std::string> ids) override { return inner_.find(ids); }
  [[nodiscard]] std::vector<std::pair<Position, Event>> read_all(Position after, std::size_t limit) override {
    return inner_.read_all(after, limit);
  }

 private:
  EventLog& inner_;
  Ledger& ledger_;
  const std::size_t page_;
};

class WatchedOutbox final : public Outbox {
 public:
  WatchedOutbox(Outbox& inner, Ledger& ledger) : inner_(inner), ledger_(ledger) {}
  [[nodiscard]] std::vector<Entry> oldest(std::size_t limit) override { return inner_.oldest(limit); }
  [[nodiscard]] std::vector<std::uint64_t> remove(std::span<const std::uint64_t> positions) override {
    ledger_.work.outbox_removed = true;
    return inner_.remove(positions);
  }
  [[nodiscard]] std::vector<std::uint64_t> gone(std::span<const std::uint64_t> positions) override {
    return inner_.gone(positions);
  }
  [[nodiscard]] Backlog backlog(std::uint64_t most) override { return inner_.backlog(most); }

 private:
  Outbox& inner_;
  Ledger& ledger_;
};

class WatchedInbox final : public Inbox, public AppliedVersions, public PendingMessages {
 public:
  WatchedInbox(Transaction& inner, Ledger& ledger, const History& history, Flaw flaw)
      : inner_(inner), ledger_(ledger), history_(history), flaw_(flaw) {}
  [[nodiscard]] std::vector<bool> claim(std::string_view consumer, std::span<const Key> keys) override {
    auto claimed = inner_.inbox().claim(consumer, keys);
    if (flaw_ == Flaw::no_claim) claimed.assign(claimed.size(), true);
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (claimed[i]) ledger_.work.claimed.push_back(keys[i].message_id);
    return claimed;
  }
  [[nodiscard]] std::map<StreamName, std::uint64_t> applied(std::string_view consumer,
                                                            std::span<const StreamName> streams) override {
    auto versions = inner_.versions().applied(consumer, streams);
    if (flaw_ == Flaw::no_fence)
      for (auto id = ledger_.work.claimed.rbegin(); id != ledger_.work.claimed.rend(); ++id)
        if (const auto event = history_.events.find(*id);
            event != history_.events.end() && ledger_.unfenced.insert(*id).second)
          versions[event->second.stream] = event->second.version - 1;
    return versions;
  }
  void set_applied(std::string_view consumer, const std::map<StreamName, std::uint64_t>& versions) override {
    inner_.versions().set_applied(consumer, versions);
  }
  [[nodiscard]] std::map<StreamName, std::uint64_t> waiting_streams(std::string_view consumer,
                                                                    std::span<const StreamName> streams,
                                                                    std::span<const std::string> reacts) override {
    if (flaw_ == Flaw::no_fence) return {};
    return inner_.pending().waiting_streams(consumer, streams, reacts);
  }
  void put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) override {
    for (const auto& message : messages) ledger_.work.put_to_wait.insert(message.message_id);
    inner_.pending().put_waiting(consumer, messages);
  }
  [[nodiscard]] std::vector<WaitingMessage> take_due(std::string_view consumer, TimePoint now, std::size_t limit,
                                                     std::span<const std::string> reacts,
                                                     const Skipped& skipped) override {
    return inner_.pending().take_due(consumer, now, limit, reacts, skipped);
  }
  [[nodiscard]] std::vector<WaitingMessage> following(std::string_view consumer,
                                                      const std::map<StreamName, std::uint64_t>& versions,
                                                      std::size_t limit) override {
    return inner_.pending().following(consumer, versions, limit);
  }
  void remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) override {
    auto& done = ledger_.work.done_waiting;
    const bool are_events = !consumer.ends_with(runtime::notice_queue("")) && consumer != timer_queue;
    if (are_events) done.insert(done.end(), message_ids.begin(), message_ids.end());
    inner_.pending().remove_waiting(consumer, message_ids);
  }
  [[nodiscard]] std::vector<WaitingMessage> look(std::string_view consumer, const Filter& filter,
                                                 std::size_t limit) override {
    return inner_.pending().look(consumer, filter, limit);
  }
  [[nodiscard]] std::set<std::string> claimed(std::string_view consumer,
                                              std::span<const std::string> message_ids) override {
    return inner_.inbox().claimed(consumer, message_ids);
  }
  [[nodiscard]] std::optional<WaitingMessage> find_waiting(std::string_view consumer,
                                                           std::string_view message_id) override {
    return inner_.pending().find_waiting(consumer, message_id);
  }
  [[nodiscard]] std::vector<WaitingMessage> untried(std::string_view consumer, std::span<const std::string> saga_ids,
                                                    std::span<const std::string> keys,
                                                    std::span<const std::string> reacts) override {
    return inner_.pending().untried(consumer, saga_ids, keys, reacts);
  }
  [[nodiscard]] std::optional<std::uint64_t> oldest_waiting(std::string_view consumer,
                                                            const StreamName& stream) override {
    return inner_.pending().oldest_waiting(consumer, stream);
  }
  [[nodiscard]] std::vector<PassedMessage> passed_items(std::string_view consumer, const StreamName& stream) override {
    return inner_.pending().passed_items(consumer, stream);
  }
  [[nodiscard]] std::vector<Count> count_waiting(std::string_view consumer, std::uint64_t most) override {
    return inner_.pending().count_waiting(consumer, most);
  }

 private:
  Transaction& inner_;
  Ledger& ledger_;
  const History& history_;
  const Flaw flaw_;
};

class WatchedLeases final : public Leases {
 public:
  WatchedLeases(Leases& inner, Ledger& ledger, Flaw flaw) : inner_(inner), ledger_(ledger), flaw_(flaw) {}
  [[nodiscard]] std::vector<Lease> acquire(std::span<const std::string> names, std::string_view owner,
                                           std::chrono::milliseconds time_to_live) override {
    return noted(inner_.acquire(names, owner, time_to_live), owner);
  }
  [[nodiscard]] std::vector<Lease> acquire_some(std::span<const std::string> names, std::string_view owner,
                                                std::chrono::milliseconds time_to_live, std::size_t most) override {
    return noted(inner_.acquire_some(names, owner, time_to_live, most), owner);
  }
  void give_back(std::span<const std::string> names, std::string_view owner) override {
    inner_.give_back(names, owner);
  }
  [[nodiscard]] std::size_t held(std::string_view prefix) override { return inner_.held(prefix); }
  [[nodiscard]] bool verify(std::span<const Lease> leases, std::string_view owner) override {
    return flaw_ == Flaw::no_token || inner_.verify(leases, owner);
  }
  void release(std::string_view owner) override { inner_.release(owner); }

 private:
  std::vector<Lease> noted(std::vector<Lease> leases, std::string_view owner) {
    auto& epochs = ledger_.epochs[std::string(owner)];
    for (const auto& lease : leases) epochs[lease.name] = lease.epoch;
    return leases;
  }

  Leases& inner_;
  Ledger& ledger_;
  const Flaw flaw_;
};

class WatchedKeyLocks final : public KeyLocks {
 public:
  WatchedKeyLocks(KeyLocks& inner, Ledger& ledger, Flaw flaw) : inner_(inner), ledger_(ledger), flaw_(flaw) {}
  [[nodiscard]] State lock(std::span<const std::string> keys) override {
    auto state = inner_.lock(keys);
    ledger_.work.attempts = state.attempts;
    return flaw_ == Flaw::no_attempt ? State{} : state;
  }
  void begin(std::span<const Attempt> attempts) override { inner_.begin(attempts); }
  void end(std::span<const Attempt> attempts) override { inner_.end(attempts); }

 private:
  KeyLocks& inner_;
  Ledger& ledger_;
  const Flaw flaw_;
};

}  // namespace

class WatchedTransaction final : public Transaction, public Pipeline {
 public:
  WatchedTransaction(WatchedStore& store, std::unique_ptr<Transaction> inner)
      : store_(store), outer_work_(std::exchange(store.ledger_.work, {})), inner_(std::move(inner)) {}
  ~WatchedTransaction() override { store_.ledger_.work = std::move(outer_work_); }
  Pipeline* pipeline() override { return this; }
  EventLog& events() override { return events_; }
  Outbox& outbox() override { return outbox_; }
  Inbox& inbox() override { return inbox_; }
  AppliedVersions& versions() override { return inbox_; }
  PendingMessages& pending() override { return inbox_; }
  Deployments& deployments() override { return inner_->deployments(); }
  Deadlines& deadlines() override { return inner_->deadlines(); }
  Quantities& quantities() override { return inner_->quantities(); }
  Leases& leases() override { return leases_; }
  IdempotencyKeys& idempotency() override { return inner_->idempotency(); }
  KeyLocks& key_locks() override { return key_locks_; }
  quadrille::SagaRecords& sagas() override { return inner_->sagas(); }
  quadrille::Calls& calls() override { return inner_->calls(); }
  AuditTrail& audit() override { return inner_->audit(); }
  std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) override {
    return inner_->sql(statement, parameters);
  }
  StepSql& step_sql() override { return inner_->step_sql(); }
  void assume_locked(std::span<const std::string> keys,
                     const std::map<std::string, KeyLocks::Attempt>& attempts) override {
    const auto summary = [](const auto& entry) {
      return std::tuple(entry.first, entry.second.job, entry.second.owner, entry.second.starts > 0);
    };
    const auto found = key_locks_.lock(keys);
    is_wrong_ = !found.busy.empty() || !std::ranges::equal(found.attempts, attempts, {}, summary, summary);
  }
  BatchStart start_batch(const BatchStart::Question& question) override {
    if (is_wrong_) throw WrongAssumption();
    return Transaction::start_batch(question);
  }
  void savepoint() override { inner_->savepoint(); }
  void roll_back_to_savepoint() override { inner_->roll_back_to_savepoint(); }
  std::vector<Outbox::Entry> commit() override {
    if (is_wrong_) throw WrongAssumption();
    store_.ledger_.check(*inner_, store_.owner_());
    return inner_->commit();
  }

 private:
  bool is_wrong_ = false;
  WatchedStore& store_;
  Ledger::Work outer_work_;  ///< a step may read while the transaction that has loaded it is open
  std::unique_ptr<Transaction> inner_;
  WatchedEvents events_{inner_->events(), store_.ledger_, store_.page_};
  WatchedOutbox outbox_{inner_->outbox(), store_.ledger_};
  WatchedInbox inbox_{*inner_, store_.ledger_, store_.history_, store_.flaw_};
  WatchedKeyLocks key_locks_{inner_->key_locks(), store_.ledger_, store_.flaw_};
  WatchedLeases leases_{inner_->leases(), store_.ledger_, store_.flaw_};
};

std::unique_ptr<Transaction> WatchedStore::begin() {
  auto inner = inner_.begin();
  return std::make_unique<WatchedTransaction>(*this, std::move(inner));
}

}  // namespace simulation
