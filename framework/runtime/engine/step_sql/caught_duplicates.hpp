#pragma once

#include <cstddef>
#include <set>
#include <utility>

namespace quadrille::runtime {

/// The violations of unique and exclusion constraints that a serializable run has caught. PostgreSQL checks those
/// against the newest rows, so the run's later statements may not find the row that was in the way. They do find it if
/// an earlier run has met it too, because this run's snapshot is younger.
class CaughtDuplicates {
 public:
  /// Statements, by their position in a run.
  using Positions = std::set<std::size_t>;

  explicit CaughtDuplicates(Positions of_earlier_runs) : all_(std::move(of_earlier_runs)), known_(all_.size()) {}

  void note_statement() {
    ++position_;
    doubtful_ = all_.size() - known_;
  }
  /// Of the last statement.
  void note_violation() { all_.insert(position_); }

  /// A statement has followed a violation that no earlier run has had, so this run must not call or commit.
  [[nodiscard]] bool has_doubts() const { return doubtful_ > 0; }
  /// Whether to end the run now. A loop that waits for the row must end, but one run for each of many duplicates would
  /// take quadratic time.
  [[nodiscard]] bool has_too_many_doubts() const { return doubtful_ > known_; }
  [[nodiscard]] const Positions& all() const { return all_; }

 private:
  Positions all_;
  std::size_t known_;
  std::size_t doubtful_ = 0;
  std::size_t position_ = 0;
};

}  // namespace quadrille::runtime
