#pragma once

#include "core/recent.hpp"
#include "runtime/steps/resource_use.hpp"

#include <functional>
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

/// Applies uses of counted resources in memory and without locks: a worker predicts their results with it, and a batch
/// checks those. The batch then changes each resource once, guarded by the range of balances that give these results.
/// It does so in the order of the names, which prevents deadlocks. A call never follows from a predicted balance.
class BatchResources {
 public:
  using Names = std::span<const std::string>;
  using Reader = std::function<Quantities::Balances(Names resources, Names holders)>;
  /// Larger amounts are left to the store, which reports an overflow.
  static constexpr std::int64_t max_amount = std::int64_t{1} << 40;

  /// The holds of `holders` are read together.
  BatchResources(Reader read, KnownBalances& known, std::vector<std::string> holders = {})
      : read_(std::move(read)), known_(known), holders_(std::move(holders)) {}

  /// Returns what ResourceUse::apply_to() would. Throws StaleBalance if an earlier result turns out to be wrong.
  [[nodiscard]] std::int64_t apply(const ResourceUse& use);
  /// The free balance after the uses so far. Nothing if none of them has needed it.
  [[nodiscard]] std::optional<std::int64_t> available(const std::string& resource) const;
  /// Locks the resources whose guards have failed in an earlier batch.
  void lock_distrusted(Quantities& stored) { note_read(stored.read(known_.take_distrusted(), {}, true)); }
  [[nodiscard]] const Quantities::Settlement& settlement() const { return settlement_; }
  void committed();
  void was_stale();

 private:
  struct Base {
    std::int64_t free = 0;  ///< before the first use
    bool is_fresh = false;  ///< not from the cache
  };
  void note_read(const Quantities::Balances& balances);
  /// Whether `amount` is free. Narrows the resource's guard to the balances that give the same answer.
  [[nodiscard]] bool is_free(const std::string& resource, std::int64_t amount);
  [[nodiscard]] std::int64_t held_by(const ResourceUse& use);
  void set_hold(const ResourceUse& use, std::int64_t amount);

  const Reader read_;
  KnownBalances& known_;
  std::vector<std::string> holders_;  ///< whose holds have not been read
  std::set<std::string> read_holders_;
  std::map<std::pair<std::string, std::string>, std::int64_t> holds_;
  std::map<std::string, Base> bases_;
  Quantities::Settlement settlement_;
};

}  // namespace quadrille::runtime
