#pragma once

#include "core/recent.hpp"
#include "ports/step_sql.hpp"
#include "runtime/engine/scheduling/step_profiles.hpp"

#include <mutex>

namespace quadrille::runtime {

/// Says how a step's own transaction begins. A run that needs more than that starts again, so the result of a step does
/// not depend on what is remembered here. Thread-safe.
class TransactionPlans {
 public:
  explicit TransactionPlans(const Tuning& tuning) : tuning_(tuning) {}

  /// `opening` is the name of a step with its first statement.
  [[nodiscard]] TransactionKind kind_for(const std::string& opening) const {
    const std::scoped_lock lock(mutex_);
    const auto* kind = kinds_.find(opening);
    return kind == nullptr ? TransactionKind::writes : *kind;
  }
  void note_kind(const std::string& opening, TransactionKind kind) {
    const std::scoped_lock lock(mutex_);
    const auto known = kinds_.take(opening).value_or(kind);
    kinds_.put(opening, std::max(kind, known), opening.size());
  }

  /// The next transactions run one after the other, so that the one that has lost gets through.
  void note_conflict() {
    const std::scoped_lock lock(mutex_);
    serial_left_ = std::min(serial_left_ + tuning_.serial_after_conflict, max_serial());
  }
  /// For a transaction that begins now.
  [[nodiscard]] SerialLock lock_for(TransactionKind kind, const StepProfiles::Habits& habits) {
    if (kind == TransactionKind::reads_and_calls) return SerialLock::for_calls;
    if (kind == TransactionKind::writes && habits.is_slow) return SerialLock::none;  // it may stay open during a call
    const std::scoped_lock lock(mutex_);
    if (serial_left_ == 0) return SerialLock::none;
    --serial_left_;
    return SerialLock::brief;
  }

 private:
  [[nodiscard]] std::uint32_t max_serial() const { return 8 * tuning_.serial_after_conflict; }

  const Tuning& tuning_;
  mutable std::mutex mutex_;
  Recent<std::string, TransactionKind> kinds_{1'000, 1U << 20U};
  /// An instance starts with the most, because a backlog or a nearly empty table makes conflicts likely.
  std::uint32_t serial_left_ = max_serial();
};

}  // namespace quadrille::runtime
