#pragma once

#include "runtime/engine/commit/batch_opening.hpp"
#include "runtime/engine/jobs/job.hpp"

namespace quadrille::runtime {

/// Commits a step's own transaction without reading anything, because the job's attempt has kept others off its keys
/// since it was loaded. The commit fails if the attempt is gone or the message is claimed, and the step then runs again
/// in the mode `direct`.
class OptimisticCommit final : public BatchOpening {
 public:
  /// Called whenever the job is loaded. Remembers what its commit may rely on, if anything.
  static void note_load(Job& job, const JobRows& rows);
  [[nodiscard]] static bool is_possible(const Job& job);

  /// `owner` is that of the jobs' attempts.
  OptimisticCommit(KeyLocks& locks, std::span<const JobPtr> jobs, std::string owner)
      : BatchOpening(locks), jobs_(jobs), owner_(std::move(owner)) {}

  [[nodiscard]] KeyLocks::State lock(std::span<const std::string> keys) override;
  [[nodiscard]] BatchStart read(Transaction& transaction, const BatchStart::Question& question) override;
  void end_attempts(std::span<const KeyLocks::Attempt> attempts) override { locks().end_or_fail(attempts); }
  [[nodiscard]] bool has_read_rows() const override { return false; }

 private:
  const std::span<const JobPtr> jobs_;
  const std::string owner_;
};

}  // namespace quadrille::runtime
