#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::postgres {
class PlainConnection;
}

namespace quadrille::recover {

/// Lets one erasure or expiry run at a time. Each writes copies of events that it has read earlier, and would bring
/// back what another has erased meanwhile.
class RemovalLock {
 public:
  /// Throws Error(retry) if the other command does not end within a minute.
  explicit RemovalLock(const Deployment& deployment);
  ~RemovalLock();

 private:
  std::unique_ptr<postgres::PlainConnection> connection_;
};

}  // namespace quadrille::recover
