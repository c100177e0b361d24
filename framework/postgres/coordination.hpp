#pragma once

#include "ports/store.hpp"
#include "postgres/session.hpp"

#include <cstdint>

/// The small facets of a transaction; one file each.
namespace quadrille::postgres {

class PostgresDeadlines final : public Deadlines {
 public:
  explicit PostgresDeadlines(Session& session, TimePoint next_due = {}) : session_(session), next_due_(next_due) {}
  [[nodiscard]] TimePoint earliest_written() const { return earliest_written_; }
  void arm(std::span<const Deadline> deadlines) override;
  [[nodiscard]] std::vector<Deadline> take_due(TimePoint now, std::size_t limit, std::span<const std::string> steps) override;
  void remove(std::string_view id) override;
  void change(std::span<const TimerChange> changes) override;
  [[nodiscard]] std::vector<Deadline> armed(std::string_view saga_id, std::size_t limit) override;
  std::vector<Deadline> hurry(std::string_view saga_id, std::string_view step, TimePoint now) override;
  [[nodiscard]] Backlog backlog(std::uint64_t most) override;

 private:
  Session& session_;
  const TimePoint next_due_;  ///< Outlook::next_timer
  TimePoint earliest_written_ = TimePoint::max();
};

class PostgresQuantities final : public Quantities {
 public:
  explicit PostgresQuantities(Session& session) : session_(session) {}
  [[nodiscard]] std::optional<Quantity> find(std::string_view resource) override;
  [[nodiscard]] bool add(std::string_view resource, std::int64_t delta) override;
  void shorten(std::span<const std::string> holders, TimePoint expires_at) override;
  [[nodiscard]] Placed place(std::string_view resource, std::string_view holder, std::int64_t amount,
                             TimePoint expires_at) override;
  std::int64_t release(std::string_view resource, std::string_view holder) override;
  std::int64_t settle(std::string_view resource, std::string_view holder) override;
  [[nodiscard]] std::vector<Hold> expired(TimePoint now, std::size_t limit) override;
  [[nodiscard]] Balances read(std::span<const std::string> resources, std::span<const std::string> holders,
                              bool lock) override;
  void write(const Settlement& settlement) override;

  /// A savepoint begins here. After a rollback to it, repeat_changes() makes the changes since then again, and throws
  /// Contention if one has another result.
  void remember_changes() {
    changes_.emplace();
    may_be_undone_ = false;
  }
  /// The step has rolled back to a savepoint of its own, which may lie before some of those changes.
  void note_rollback() { may_be_undone_ |= changes_ && !changes_->empty(); }
  void repeat_changes();

 private:
  Rows change(const Statement& statement, ParameterList parameters);

  struct Change {
    Command command;
    std::vector<SqlRow> result;
  };
  Session& session_;
  std::optional<std::vector<Change>> changes_;
  bool may_be_undone_ = false;
};

class PostgresLeases final : public Leases {
 public:
  explicit PostgresLeases(Session& session) : session_(session) {}
  [[nodiscard]] std::vector<Lease> acquire(std::span<const std::string> names, std::string_view owner,
                                           std::chrono::milliseconds time_to_live) override;
  [[nodiscard]] std::vector<Lease> acquire_some(std::span<const std::string> names, std::string_view owner,
                                                std::chrono::milliseconds time_to_live, std::size_t most) override;
  void give_back(std::span<const std::string> names, std::string_view owner) override;
  [[nodiscard]] std::size_t held(std::string_view prefix) override;
  [[nodiscard]] Instances instances() override;
  [[nodiscard]] bool verify(std::span<const Lease> leases, std::string_view owner) override;
  void release(std::string_view owner) override;

 private:
  Session& session_;
};

class PostgresIdempotencyKeys final : public IdempotencyKeys {
 public:
  explicit PostgresIdempotencyKeys(Session& session) : session_(session) {}
  [[nodiscard]] Entries find(std::span<const Name> names) override;
  void put(const Entries& entries, std::chrono::milliseconds retention) override;

 private:
  Session& session_;
};

class PostgresKeyLocks final : public KeyLocks {
 public:
  explicit PostgresKeyLocks(Session& session) : session_(session) {}
  [[nodiscard]] State lock(std::span<const std::string> keys) override;
  void begin(std::span<const Attempt> attempts) override;
  void end(std::span<const Attempt> attempts) override;
  /// See Pipeline::assume_locked().
  void assume_locked(std::span<const std::string> keys, const std::map<std::string, Attempt>& attempts);
  void end_or_fail(std::span<const Attempt> attempts) override;
  void blame(const std::string& owner, const std::string& job) override;
  void share_blame(const std::string& owner) override;

 private:
  Session& session_;
};

class PostgresSagaRecords final : public SagaRecords {
 public:
  explicit PostgresSagaRecords(Session& session) : session_(session) {}
  [[nodiscard]] std::size_t count_others(const std::string& join, const std::string& slot) override;
  [[nodiscard]] std::vector<Arrival> arrivals(const std::string& join) override;
  void add_arrival(const std::string& join, const Arrival& arrival) override;
  void remove_arrivals(const std::string& join) override;
  [[nodiscard]] bool correlate(const std::string& field, const std::string& value, const std::string& key) override;
  void correlate_last(std::span<const Correlation> correlations, bool& all_bound) override;
  [[nodiscard]] std::map<std::string, std::string> correlated_keys(const std::string& field,
                                                                   std::span<const std::string> values) override;

 private:
  Session& session_;
};

class PostgresAuditTrail final : public AuditTrail {
 public:
  explicit PostgresAuditTrail(Session& session) : session_(session) {}
  void record(const Entry& entry) override;
  [[nodiscard]] std::vector<Entry> newest(std::size_t limit) override;

 private:
  Session& session_;
};

}  // namespace quadrille::postgres
