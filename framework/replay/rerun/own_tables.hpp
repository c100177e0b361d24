#pragma once

#include "memory/memory_store.hpp"
#include "replay/rerun/plan.hpp"

#include <set>

namespace quadrille::rerun {

/// Opens a scratch database with the participant's own tables.
using Scratch = std::function<std::unique_ptr<Store>()>;

/// A participant's own tables during a rerun: which of them no longer hold what they held in the recording, and their
/// copy in a scratch database, if there is one. Nothing is committed there.
class OwnTables {
 public:
  explicit OwnTables(Scratch scratch) : scratch_(std::move(scratch)), database_(scratch_ ? scratch_() : nullptr) {}

  /// Runs the recorded statements, to find those that the scratch database answers differently.
  void calibrate(const Plan& plan);
  [[nodiscard]] bool is_unlike(const control::v1::Effect* recorded) const { return unlike_.contains(recorded); }
  /// Returns to the state before the saga.
  void restart();

  [[nodiscard]] bool has_scratch() const { return database_ != nullptr; }
  [[nodiscard]] bool can_run() const { return saga_.has_value(); }
  /// The running step's transaction. Needs can_run().
  [[nodiscard]] Transaction& transaction();
  void end_step(bool keeps);
  /// The scratch database has missed a write, so it answers nothing more in this saga.
  void abandon();

  /// The effect happens in only one of recording and rerun.
  void note_changed(const control::v1::Effect& effect);
  void note_changed(const control::v1::StepRecord& record);
  [[nodiscard]] auto& changed_tables() { return changed_; }
  [[nodiscard]] bool has_changes() const { return !changed_.empty(); }
  [[nodiscard]] bool names_changed_table(std::string_view statement) const;

 private:
  [[nodiscard]] bool contradicts(const control::v1::Effect& recorded);

  const Scratch scratch_;  ///< owns the copy that database_ is connected to
  const std::unique_ptr<Store> database_;
  SystemClock clock_;
  std::optional<memory::MemoryStore> saga_;  ///< its transactions are savepoints in one of database_
  std::unique_ptr<Transaction> step_;
  std::set<const control::v1::Effect*> unlike_;
  std::set<std::string> changed_;  ///< in capitals, without their schema
};

}  // namespace quadrille::rerun
