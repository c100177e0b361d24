#include "testing/store_loan.hpp"

#include <map>
#include <mutex>

namespace quadrille::testing {
namespace {

struct Loans {
  std::mutex mutex;
  std::map<const Store*, std::weak_ptr<StoreLoan>> by_store;
};

/// It is never destroyed, because a static Database may end after any other static object.
Loans& all_loans() {
  static auto* const loans = new Loans;
  return *loans;
}

}  // namespace

std::shared_ptr<StoreLoan> borrow_store(const Store& store) {
  const std::scoped_lock lock(all_loans().mutex);
  auto& known = all_loans().by_store[&store];
  auto loan = known.lock();
  if (!loan) known = loan = std::make_shared<StoreLoan>();
  return loan;
}

void give_up_store(std::unique_ptr<Store> store) {
  const std::scoped_lock lock(all_loans().mutex);
  if (const auto known = all_loans().by_store.extract(store.get()))
    if (const auto loan = known.mapped().lock()) loan->orphan = std::move(store);
}

}  // namespace quadrille::testing
