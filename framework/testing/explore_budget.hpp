#pragma once

#include <cstddef>
#include <cstdint>

namespace quadrille::testing {

/// Decides when explore_saga() stops, and reports on stderr. It counts work and never looks at a clock, so a search
/// ends at the same run on every machine. A unit is about the work of one commit.
class ExploreBudget {
 public:
  /// About a minute of one core in an unoptimised build.
  static constexpr std::uint64_t default_work = 100'000;
  /// Starting a participant, which reads its contract.
  static constexpr std::uint64_t work_of_participant = 1;
  /// Reading so many rows of a table is one unit.
  static constexpr std::uint64_t rows_per_unit = 100;

  /// With a `max_runs` of 0, `max_work` is the limit. Progress is reported after each twelfth of it in either case.
  explicit ExploreBudget(std::size_t max_runs, std::uint64_t max_work = default_work)
      : max_runs_(max_runs), max_work_(max_work) {}

  /// `waiting` counts the known stories that have not run yet, including this one.
  void begin_run(std::size_t faults, std::size_t waiting);
  void add_work(std::uint64_t units);
  void end_run() { ++runs_; }

  [[nodiscard]] std::size_t runs() const { return runs_; }
  /// The story without a fault always runs to its end.
  [[nodiscard]] bool is_spent() const { return max_runs_ > 0 ? runs_ >= max_runs_ : runs_ > 0 && work_ >= max_work_; }
  /// Reports what the search has not reached, from the run that has begun last.
  void report_rest(std::size_t depth) const;

 private:
  std::size_t max_runs_;
  std::uint64_t max_work_;
  std::uint64_t work_ = 0;
  std::size_t runs_ = 0;
  std::size_t faults_ = 0;
  std::size_t waiting_ = 0;
};

}  // namespace quadrille::testing
