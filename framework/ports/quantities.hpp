#pragma once

#include "core/clock.hpp"
#include "quadrille/error.hpp"

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille {

/// A decision was based on a balance that no longer allows it. The transaction is over.
class StaleBalance final : public Error {
 public:
  StaleBalance() : Error(Disposition::retry, "a counted resource has changed since it was read") {}
};

/// Counted resources (`account/alice` in cents, `item/clock` in pieces) with semantic locks on parts of them.
/// Always held <= total. Every change is one guarded, commutative statement.
class Quantities {
 public:
  virtual ~Quantities() = default;
  struct Quantity {
    std::int64_t total = 0;
    std::int64_t held = 0;
  };
  [[nodiscard]] virtual std::optional<Quantity> find(std::string_view resource) = 0;
  /// Adds to the total, creating the resource at zero. False (and nothing done) where total - held would be negative.
  [[nodiscard]] virtual bool add(std::string_view resource, std::int64_t delta) = 0;
  /// Holds `amount` for `holder` if that much is free; true also when this holder has it already. Error(park) where it
  /// holds another amount of the resource.
  [[nodiscard]] bool hold(std::string_view resource, std::string_view holder, std::int64_t amount,
                          TimePoint expires_at);
  struct Placed {
    bool placed = false;
    std::int64_t existing = 0;  ///< the holder's earlier hold, which prevents a new one
  };
  [[nodiscard]] virtual Placed place(std::string_view resource, std::string_view holder, std::int64_t amount,
                                     TimePoint expires_at) = 0;
  /// The holds of these holders expire no later than this.
  virtual void shorten(std::span<const std::string> holders, TimePoint expires_at) = 0;
  /// Gives back what the holder holds of the resource; the amount, 0 when it holds nothing.
  virtual std::int64_t release(std::string_view resource, std::string_view holder) = 0;
  /// Takes for good what the holder holds of the resource; the amount, 0 when it holds nothing.
  virtual std::int64_t settle(std::string_view resource, std::string_view holder) = 0;
  /// Holds past their time.
  struct Hold {
    std::string resource;
    std::string holder;
    std::int64_t amount = 0;
    TimePoint expires_at{};
  };
  [[nodiscard]] virtual std::vector<Hold> expired(TimePoint now, std::size_t limit) = 0;

  struct Balances {
    std::map<std::string, std::int64_t> free;  ///< total - held of each resource that was asked for; 0 if it is absent
    std::vector<Hold> holds;
  };
  /// Reads resources, and all holds of the holders. `lock`: locks the resources, in the order of their names.
  [[nodiscard]] virtual Balances read(std::span<const std::string> resources, std::span<const std::string> holders,
                                      bool lock) = 0;
  /// The sum of many changes, which were decided without a lock.
  struct Settlement {
    struct Change {
      bool writes = false;  ///< false: only the guard is checked
      std::int64_t total = 0;
      std::int64_t held = 0;
      /// The guard: the decisions are right if the free amount before them is in this range.
      std::int64_t lowest = 0;
      std::int64_t highest = std::numeric_limits<std::int64_t>::max();
    };
    struct HoldChange {
      std::int64_t before = 0;  ///< 0: no hold
      std::int64_t after = 0;
      TimePoint expires_at{};
    };
    std::map<std::string, Change, std::less<>> resources;
    std::map<std::pair<std::string, std::string>, HoldChange> holds;  ///< by resource and holder
  };
  /// Writes each resource once, in the order of their names. Throws StaleBalance if a guard fails or a hold is not as
  /// it was before, and Busy if a resource stays locked: now, or from a later call, the commit at the latest.
  virtual void write(const Settlement& settlement) = 0;

  /// What hold() answers to a holder that has `held` of the resource already.
  static bool repeats(std::string_view resource, std::int64_t held, std::int64_t amount);
};

}  // namespace quadrille
