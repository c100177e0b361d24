#pragma once

#include "core/broker.hpp"
#include "core/event.hpp"
#include "core/store.hpp"
#include "runtime/delivery/gate.hpp"
#include "runtime/steps/common_flush.hpp"
#include "runtime/steps/event_handler.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/retry_policy.hpp"
#include "runtime/steps/step_failed.hpp"
#include "runtime/steps/tally.hpp"
#include "runtime/steps/unit_of_work.hpp"
#include "telemetry/log.hpp"

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille::runtime {

/// Deliveries on their way through one transaction: claimed in the inbox, judged by the gate, handled or put into the
/// waiting room. A batch is run again, without what failed, until it commits.
class Batch {
 public:
  Batch(const Part& part, const EventHandler& handler, const RetryPolicy& retry, const telemetry::Log& log,
        KnownAggregates& known, const std::vector<Delivery>& deliveries);

  /// Leases that have to be held, and by whom.
  struct Rights {
    std::span<const Lease> leases;
    std::string_view owner;
  };
  /// One try, to the commit. Throws StepFailed with the index for exclude(), Error(retry) where a lease is another's,
  /// or what the store throws.
  void run(Transaction& transaction, Rights rights, Limits limits, TimePoint now);
  /// Does not handle these deliveries, which are some of its own.
  void leave(std::span<const Delivery> deliveries);
  /// The next run puts this one into the waiting room, or parks it, instead of handling it. Where another transaction
  /// was in the way, it does so only after some tries.
  void exclude(std::size_t index, Failure failure);
  /// What the last run has recorded, once.
  [[nodiscard]] std::vector<Outbox::Entry> take_recorded() { return std::exchange(recorded_, {}); }
  /// The last run has put something into the waiting room.
  [[nodiscard]] bool put_to_wait() const { return !waiting_.empty(); }
  /// Events of this aggregate are among the deliveries.
  [[nodiscard]] bool concerns(const std::string& key) const;
  /// What the last run adds to the numbers, once it is committed.
  [[nodiscard]] const Tally& tally() const { return tally_; }

 private:
  struct Item {
    const Delivery* delivery = nullptr;
    std::string id;              ///< for the inbox
    std::optional<Event> event;  ///< empty: headers that cannot be read
    std::string unreadable;      ///< why
    std::optional<Failure> failure;
  };

  void handle_all(Transaction& transaction, Rights rights, Limits limits, TimePoint now);
  void take(std::size_t index, Gate& gate, UnitOfWork& unit, TimePoint now);
  void wait(const Item& item, Waiting state, const std::string& reason, TimePoint now, TimePoint due_at);
  void park(const Item& item, const std::string& reason, TimePoint now);
  void wait_after_failure(const Item& item, TimePoint now);
  void say_what_is_stuck(Transaction& transaction, TimePoint now) const;
  void count_waiting();
  [[nodiscard]] std::vector<Inbox::Key> claims() const;
  [[nodiscard]] std::vector<StreamName> streams() const;
  /// The keys of those whose steps may run.
  [[nodiscard]] std::set<std::string> aggregates() const;
  [[nodiscard]] telemetry::Fields about(const Item& item) const;

  const Part& part_;
  const EventHandler& handler_;
  const RetryPolicy& retry_;
  const telemetry::Log& log_;
  KnownAggregates& known_;
  std::vector<Item> items_;
  std::vector<WaitingMessage> waiting_;
  Tally tally_;
  int contentions_ = 0;                       ///< so far
  std::map<std::string, Folded> aggregates_;  ///< as the last run has left them
  std::vector<Outbox::Entry> recorded_;
  CommonFlush flush_;
};

}  // namespace quadrille::runtime
