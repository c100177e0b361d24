#include "testing/explore_budget.hpp"

#include <algorithm>
#include <iostream>

namespace quadrille::testing {

void ExploreBudget::begin_run(std::size_t faults, std::size_t waiting) {
  faults_ = faults;
  waiting_ = waiting;
}

void ExploreBudget::add_work(std::uint64_t units) {
  const auto interval = std::max<std::uint64_t>(max_work_ / 12, 1);
  work_ += units;
  if (work_ / interval == (work_ - units) / interval || is_spent()) return;
  const auto percent = max_runs_ > 0 ? runs_ * 100 / max_runs_ : work_ * 100 / max_work_;
  std::cerr << "explore_saga: " << runs_ << " runs, now at depth " << faults_ << ", at least " << waiting_
            << " stories left, " << percent << " % of the budget used\n";
}

void ExploreBudget::report_rest(std::size_t depth) const {
  std::cerr << "explore_saga: the budget ended the search after " << runs_ << " runs without a violation. Depth "
            << faults_ - 1 << " of " << depth << " is complete, and at least " << waiting_
            << " stories are left. Set .max_runs above " << runs_ << " to go further, or .depth = " << faults_ - 1
            << " for a complete search.\n";
}

}  // namespace quadrille::testing
