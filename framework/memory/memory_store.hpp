#pragma once

#include "core/clock.hpp"
#include "ports/store.hpp"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace quadrille::memory {

struct Tables;

/// A Store in memory, for tests: transactions run one after the other, each on a copy that commit() puts in place.
/// A thread may begin a transaction within another. If the inner one commits, the outer one cannot.
/// Passes the same contract suite as the one on PostgreSQL. Thread-safe.
class MemoryStore final : public Store {
 public:
  /// The clock outlives the store; leases and times of events go by it.
  explicit MemoryStore(const Clock& clock);
  ~MemoryStore() override;

  [[nodiscard]] std::unique_ptr<Transaction> begin() override;
  [[nodiscard]] TimePoint now() override { return clock_.now(); }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override;
  void ring() override;
  bool await_ring(std::chrono::milliseconds longest) override;
  void maintain() override;

  /// The next commit throws Error(retry): before it took effect, or after (a commit in doubt).
  enum class Fault { none, before_commit, after_commit };
  void fail_next_commit(Fault fault);
  /// Appending an event of this key throws Error(retry), as a trigger of the service's may; empty: of none.
  void refuse_events_of(const std::string& key);
  /// Called at each of these moments of every transaction, before_commit alone under the lock that keeps transactions
  /// apart; may throw, as the process's end would.
  enum class Moment { before_begin, before_commit, after_commit };
  void on_moment(std::function<void(Moment)> call) { on_moment_ = std::move(call); }

  /// Begins an empty stream with these events, which count as published. Their versions run from 1.
  void preload(const StreamName& stream, const std::vector<std::shared_ptr<const Event>>& events);
  /// Null if the stream is empty.
  [[nodiscard]] std::shared_ptr<const Event> last_event_of(const StreamName& stream);
  /// The committed ones, oldest first.
  void for_each_event(const std::function<void(const Event&)>& visit);

  /// Runs the service's own SQL in savepoints of one transaction of `database`, which rolls back with this store.
  void use_tables_of(Store& database) { own_tables_ = database.begin(); }
  [[nodiscard]] std::map<std::string, Quantities::Quantity> resources();

  /// How many transactions have been committed.
  [[nodiscard]] std::uint64_t commits() const { return commits_; }
  /// How many statements have gone to the database of use_tables_of(), not counting its own savepoints.
  [[nodiscard]] std::uint64_t sql_statements() const { return sql_statements_; }
  /// How many events are not known to be at the broker.
  [[nodiscard]] std::size_t unpublished();
  /// When the next timer is due.
  [[nodiscard]] std::optional<TimePoint> next_timer();
  /// When the next message of the waiting room is due that waits for no other.
  [[nodiscard]] std::optional<TimePoint> next_waiting();
  /// A message of the waiting room can be handled now.
  [[nodiscard]] bool has_waiting_due(std::string_view consumer, std::span<const std::string> reacts = {});

 private:
  friend class MemoryTransaction;

  /// A mutex that another thread may unlock: the step engine rolls back the transaction of a step that hangs.
  class Turn {
   public:
    void lock() {
      std::unique_lock guard(mutex_);
      if (copy_ == nullptr || thread_ != std::this_thread::get_id()) freed_.wait(guard, [this] { return depth_ == 0; });
      ++depth_;
    }
    void unlock() {
      const std::scoped_lock guard(mutex_);
      if (--depth_ == 0) freed_.notify_one();
    }
    /// The tables on which the open transaction works.
    void set_copy(Tables* copy) {
      const std::scoped_lock guard(mutex_);
      copy_ = copy;
      thread_ = std::this_thread::get_id();
    }
    [[nodiscard]] Tables* copy_of_this_thread() {
      const std::scoped_lock guard(mutex_);
      return thread_ == std::this_thread::get_id() ? copy_ : nullptr;
    }

   private:
    std::mutex mutex_;
    std::condition_variable freed_;
    int depth_ = 0;
    Tables* copy_ = nullptr;
    std::thread::id thread_;
  };

  const Clock& clock_;
  Turn one_transaction_;
  std::mutex mutex_;
  std::condition_variable rung_;
  bool bell_ = false;
  Fault fault_ = Fault::none;
  std::function<void(Moment)> on_moment_;
  std::atomic<std::uint64_t> commits_{0};
  std::atomic<std::uint64_t> sql_statements_{0};
  std::unique_ptr<Tables> tables_;
  std::unique_ptr<Transaction> own_tables_;
};

}  // namespace quadrille::memory
