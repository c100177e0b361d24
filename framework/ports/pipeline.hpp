#pragma once

#include "ports/key_locks.hpp"
#include "quadrille/error.hpp"

namespace quadrille {

/// An assumption of a Pipeline was wrong. The transaction has not committed, and cannot go on.
class WrongAssumption final : public Error {
 public:
  WrongAssumption() : Error(Disposition::retry, "a pipelined statement did not have its usual result") {}
};

/// Transaction::pipeline() offers this if each answer costs it a round trip. Its call does not wait, and assumes the
/// usual result. Otherwise the store runs nothing after it, and the next call that waits throws WrongAssumption.
class Pipeline {
 public:
  virtual ~Pipeline() = default;
  /// KeyLocks::lock(), assuming that no key is busy, and that the keys have just these attempts of one owner.
  virtual void assume_locked(std::span<const std::string> keys,
                             const std::map<std::string, KeyLocks::Attempt>& attempts) = 0;
};

}  // namespace quadrille
