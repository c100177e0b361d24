#pragma once

#include "ports/store.hpp"

#include <memory>

namespace quadrille::testing {

/// Keeps the store of a Database alive while a Choreography has a transaction open on it, whichever ends first.
struct StoreLoan {
  std::unique_ptr<Store> orphan;  ///< set once the Database has ended
};

/// Thread-safe, like the next function.
[[nodiscard]] std::shared_ptr<StoreLoan> borrow_store(const Store& store);
/// Destroys the store now, or with its last loan.
void give_up_store(std::unique_ptr<Store> store);

}  // namespace quadrille::testing
