#pragma once

#include "ports/store.hpp"

namespace quadrille::runtime {

/// Gives a transaction the attempts on its keys and the rows of its jobs. This one asks the store. An optimisation that
/// knows the answers overrides it, and makes the commit fail if they were wrong.
class BatchOpening {
 public:
  explicit BatchOpening(KeyLocks& locks) : locks_(locks) {}
  virtual ~BatchOpening() = default;

  [[nodiscard]] virtual KeyLocks::State lock(std::span<const std::string> keys) { return locks_.lock(keys); }
  [[nodiscard]] virtual BatchStart read(Transaction& transaction, const BatchStart::Question& question) {
    return transaction.start_batch(question);
  }
  virtual void end_attempts(std::span<const KeyLocks::Attempt> attempts) {
    if (!attempts.empty()) locks_.end(attempts);
  }
  /// If false, the claims are left to the commit, and an error of a write is no failure of a step.
  [[nodiscard]] virtual bool has_read_rows() const { return true; }
  [[nodiscard]] KeyLocks& locks() const { return locks_; }

 private:
  KeyLocks& locks_;
};

}  // namespace quadrille::runtime
