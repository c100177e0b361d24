#include "testing/explore_budget.hpp"

#include <algorithm>
#include <iostream>
#include <stdexcept>
#include <string>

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
  const auto complete = faults_ == 0 ? "No depth" : "Depth " + std::to_string(faults_ - 1);
  const auto rest = "explore_saga: the budget ended the search after " + std::to_string(runs_) +
                    " runs without a violation. " + complete + " of " + std::to_string(depth) +
                    " is complete, and at least " + std::to_string(waiting_) + " stories are left.";
  if (max_runs_ == 0)
    throw std::runtime_error(rest + " Lower .depth for a complete search, or set .max_runs to accept a partial one.");
  std::cerr << rest << "\n";
}

}  // namespace quadrille::testing
