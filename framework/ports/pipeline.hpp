#pragma once

#include "ports/key_locks.hpp"
#include "ports/step_sql.hpp"
#include "quadrille/error.hpp"

namespace quadrille {

/// An assumption of a Pipeline was wrong. The transaction has not committed, and cannot go on.
class WrongAssumption final : public Error {
 public:
  WrongAssumption() : Error(Disposition::retry, "a pipelined statement did not have its usual result") {}
};

/// Transaction::pipeline() offers this if each answer costs it a round trip. These calls do not wait, and assume the
/// usual result. Otherwise the store runs nothing after them, and the next call that waits throws WrongAssumption.
class Pipeline {
 public:
  virtual ~Pipeline() = default;
  /// KeyLocks::lock(), assuming that no key is busy, and that the keys have just these attempts of one owner.
  virtual void assume_locked(std::span<const std::string> keys,
                             const std::map<std::string, KeyLocks::Attempt>& attempts) = 0;
  /// Transaction::send_deferred(), assuming no fault. Returns false, and sends nothing, if the answers are needed.
  [[nodiscard]] virtual bool assume_sent(std::span<const DeferredStatement* const> statements) = 0;
  /// Sets this savepoint with the first statement of the next step. That step's undo returns to it. From now on,
  /// statements have the short time limit of Transaction::send_deferred().
  virtual void assume_savepoint(std::string name) = 0;
};

}  // namespace quadrille
