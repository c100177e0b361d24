#pragma once

#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// A right that one process at a time has. The epoch grows with every change of owner and fences the old one.
struct Lease {
  std::string name;
  std::uint64_t epoch = 0;
};

/// Leases by the clock of the database alone.
class Leases {
 public:
  virtual ~Leases() = default;
  /// Takes or renews those of the names that are free, expired, or the owner's already. Others are absent.
  [[nodiscard]] virtual std::vector<Lease> acquire(std::span<const std::string> names, std::string_view owner,
                                                   std::chrono::milliseconds time_to_live) = 0;
  /// The same for no more than `most` of the names, the owner's own first.
  [[nodiscard]] virtual std::vector<Lease> acquire_some(std::span<const std::string> names, std::string_view owner,
                                                        std::chrono::milliseconds time_to_live, std::size_t most) = 0;
  /// Lets others have those of the names that are the owner's. Waits for transactions that have verified them, a second
  /// at most: Error(retry) then, and the leases run out by themselves.
  virtual void give_back(std::span<const std::string> names, std::string_view owner) = 0;
  /// How many leases whose name begins so somebody has.
  [[nodiscard]] virtual std::size_t held(std::string_view prefix) = 0;
  struct Instances {
    std::size_t alive = 0;
    std::size_t crashed = 0;  ///< within crash_window
  };
  static constexpr std::chrono::minutes crash_window{10};
  /// Counts the leases `instance/OWNER`. An orderly stop removes that lease, so an expired one stands for a crash.
  [[nodiscard]] virtual Instances instances() { return {held("instance/")}; }
  /// True when all leases are still at their epoch; then nobody can take one over before this transaction ends.
  [[nodiscard]] virtual bool verify(std::span<const Lease> leases, std::string_view owner) = 0;
  virtual void release(std::string_view owner) = 0;
};

}  // namespace quadrille
