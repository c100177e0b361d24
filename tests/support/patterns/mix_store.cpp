#include "support/patterns/mix_store.hpp"

#include <algorithm>
#include <limits>

namespace patterns {
namespace {

using namespace quadrille;

class RecordingTransaction final : public Transaction, private HistoryStore {
  using Parameters = std::span<const std::string>;
  using Events = std::map<std::uint64_t, Event>;

 public:
  RecordingTransaction(std::unique_ptr<Transaction> inner, RecordingStore::Committed& committed)
      : inner_(std::move(inner)), committed_(committed) {}

  EventLog& events() override { return inner_->events(); }
  Outbox& outbox() override { return inner_->outbox(); }
  Inbox& inbox() override { return inner_->inbox(); }
  AppliedVersions& versions() override { return inner_->versions(); }
  PendingMessages& pending() override { return inner_->pending(); }
  Deployments& deployments() override { return inner_->deployments(); }
  Deadlines& deadlines() override { return inner_->deadlines(); }
  Quantities& quantities() override { return inner_->quantities(); }
  Leases& leases() override { return inner_->leases(); }
  IdempotencyKeys& idempotency() override { return inner_->idempotency(); }
  KeyLocks& key_locks() override { return inner_->key_locks(); }
  SagaRecords& sagas() override { return inner_->sagas(); }
  AuditTrail& audit() override { return inner_->audit(); }
  Calls& calls() override { return inner_->calls(); }
  HistoryStore* history() override { return this; }
  std::vector<SqlRow> sql(std::string_view text, Parameters values) override { return inner_->sql(text, values); }
  StepSql& step_sql() override { return inner_->step_sql(); }
  void savepoint() override { inner_->savepoint(); }
  void roll_back_to_savepoint() override { inner_->roll_back_to_savepoint(); }

  std::vector<Outbox::Entry> commit() override {
    auto entries = inner_->commit();
    std::ranges::move(added_.step_records, std::back_inserter(committed_.step_records));
    return entries;
  }

 private:
  void append(std::span<const Record> more) override {
    std::ranges::copy(more, std::back_inserter(added_.step_records));
  }
  std::map<std::uint64_t, std::string> records(std::span<const std::string> saga_ids, std::uint64_t after) override {
    std::map<std::uint64_t, std::string> found;
    for (auto i = after; i < committed_.step_records.size(); ++i)
      if (const auto& record = committed_.step_records[i]; std::ranges::count(saga_ids, record.saga_id) > 0)
        found[i + 1] = record.bytes;
    return found;
  }
  Events events_where(std::uint64_t after, const std::function<bool(const Event&)>& is_wanted) {
    Events found;
    for (auto& [place, event] : events().read_all({0, after}, std::numeric_limits<std::size_t>::max()))
      if (is_wanted(event)) found[place.position] = std::move(event);
    return found;
  }
  Events saga_events(const std::string& saga_id, std::uint64_t after) override {
    return events_where(after, [&](const Event& event) { return event.saga_id == saga_id; });
  }
  Events stream_events(const StreamName& stream, std::uint64_t after) override {
    return events_where(after, [&](const Event& event) { return event.stream == stream; });
  }
  // Only the tools and the data of earlier releases need these.
  Events all_events(std::uint64_t) override { return {}; }
  std::map<std::uint64_t, std::string> earlier_records(const EarlierRecords&) override { return {}; }
  std::map<std::string, TimePoint> find_sagas(const std::string&) override { return {}; }
  std::map<std::uint64_t, std::uint64_t> archived_keys(std::uint64_t) override { return {}; }

  std::unique_ptr<Transaction> inner_;
  RecordingStore::Committed& committed_;
  RecordingStore::Committed added_;
};

}  // namespace

RecordingStore::RecordingStore(memory::MemoryStore& inner, Store& database) : inner_(inner) {
  inner.use_tables_of(database);
}

std::unique_ptr<Transaction> RecordingStore::begin() {
  return std::make_unique<RecordingTransaction>(inner_.begin(), committed_);
}

}  // namespace patterns
