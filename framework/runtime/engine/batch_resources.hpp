#pragma once

#include "core/recent.hpp"
#include "ports/quantities.hpp"

#include <mutex>
#include <set>

namespace quadrille::runtime {

/// The free amounts of counted resources as this instance last saw them. They may be out of date. Thread-safe.
class KnownBalances {
 public:
  [[nodiscard]] std::optional<std::int64_t> find(const std::string& resource) const;
  void put(const std::map<std::string, std::int64_t>& balances);
  /// Forgets the resources. The next batch locks them before it decides, so that its guards cannot fail.
  void distrust(const std::vector<std::string>& resources);
  [[nodiscard]] std::vector<std::string> take_distrusted();

 private:
  mutable std::mutex mutex_;
  Recent<std::string, std::int64_t> free_{5'000};
  std::set<std::string> distrusted_;
};

/// The counted resources as the steps of one batch see them. Decides in memory and without locks; write() then changes
/// each resource once, guarded by the range of balances in which every decision would have been the same.
class BatchResources final : public Quantities {
 public:
  /// `holders`: the sagas of the batch, whose holds are read together.
  BatchResources(Quantities& stored, KnownBalances& known, std::vector<std::string> holders)
      : stored_(stored), known_(known), holders_(std::move(holders)) {}

  [[nodiscard]] bool add(std::string_view resource, std::int64_t delta) override;
  [[nodiscard]] Placed place(std::string_view resource, std::string_view holder, std::int64_t amount,
                             TimePoint expires_at) override;
  std::int64_t release(std::string_view resource, std::string_view holder) override;
  std::int64_t settle(std::string_view resource, std::string_view holder) override;

  [[nodiscard]] std::optional<Quantity> find(std::string_view resource) override { return direct().find(resource); }
  void shorten(std::span<const std::string> holders, TimePoint expires_at) override {
    direct().shorten(holders, expires_at);
  }
  [[nodiscard]] std::vector<Hold> expired(TimePoint now, std::size_t limit) override {
    return direct().expired(now, limit);
  }
  [[nodiscard]] Balances read(std::span<const std::string> resources, std::span<const std::string> holders,
                              bool lock) override {
    return direct().read(resources, holders, lock);
  }
  void write(const Settlement& settlement) override { direct().write(settlement); }

  /// Writes what was decided, for the commit or for SQL that may read it. If that was anything, later changes go
  /// straight to the store.
  void flush();
  /// Throws StaleBalance if a guard would fail now. Locks nothing.
  void verify();
  /// The resources that were used since the last call.
  [[nodiscard]] std::set<std::string> take_used() { return std::exchange(used_, {}); }
  void committed();
  void was_stale() { known_.distrust(resources()); }

 private:
  struct Base {
    std::int64_t free = 0;  ///< before the batch
    bool is_fresh = false;  ///< read in this transaction
  };
  /// Flushes, and sends all later changes to the store.
  Quantities& direct();
  /// False if the store has to do it. Sums near the limits of an integer are left to the store, which reports overflow.
  [[nodiscard]] bool decides(std::string_view resource, std::int64_t amount);
  Settlement::Change& change_of(std::string_view resource);
  /// Whether `amount` is free. Narrows the resource's guard to the balances that give the same answer.
  [[nodiscard]] bool is_free(std::string_view resource, std::int64_t amount);
  void read_bases(std::span<const std::string> resources, bool lock);
  [[nodiscard]] std::int64_t held_by(std::string_view resource, std::string_view holder);
  void set_hold(std::string_view resource, std::string_view holder, std::int64_t amount, TimePoint expires_at);
  [[nodiscard]] std::vector<std::string> resources() const;

  Quantities& stored_;
  KnownBalances& known_;
  std::vector<std::string> holders_;  ///< whose holds have not been read
  std::set<std::string> read_holders_;
  std::map<std::pair<std::string, std::string>, std::int64_t> holds_;
  std::map<std::string, Base> bases_;
  Settlement settlement_;
  std::set<std::string> used_;
  bool has_begun_ = false;
  bool is_written_ = false;
  bool is_exact_ = true;  ///< the store has no changes but those of the settlement
};

}  // namespace quadrille::runtime
