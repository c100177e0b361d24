#pragma once

#include "core/clock.hpp"
#include "replay/cases/course.hpp"
#include "replay/cases/other_sagas.hpp"

#include <optional>

namespace quadrille::cases {

using Reports = std::map<std::size_t, casefile::v1::Report>;  ///< by the index of the program

/// A saga after all programs have rerun it.
struct SagaRerun {
  casefile::v1::Case saga;  ///< its header lists the events that the rerun changes, adds and drops
  Reports reports;
  TimePoint differs_from = TimePoint::max();  ///< when a run, or another saga on its aggregates, first differs
  OtherSagas others{};
  Reports compared{};                 ///< of each recorded run alone; only if the saga was played
  std::optional<Course> course{};     ///< only if `reports` show it
  std::vector<std::string> doubts{};  ///< why a real run may end otherwise than the reports say
  Past past{};                        ///< as recorded
};

/// Sagas that wait for one rerun. Callers with many sagas pass them in such batches, to bound their memory.
class SagaBatch {
 public:
  void add(SagaWithPast one);
  [[nodiscard]] bool is_full() const;
  [[nodiscard]] std::vector<SagaWithPast> take();

 private:
  std::vector<SagaWithPast> sagas_;
  std::size_t events_ = 0;
  std::size_t shared_events_ = 0;  ///< each costs a pointer
};

/// Compares each recorded run of each saga with its program. From the first run that differs, the programs' engines
/// play the saga. Throws as run() does.
[[nodiscard]] std::vector<SagaRerun> rerun(const std::vector<Program>& programs, std::vector<casefile::v1::Case> sagas,
                                           const ProgramRunner& runner = run);
[[nodiscard]] std::vector<SagaRerun> rerun_batch(const std::vector<Program>& programs, std::vector<SagaWithPast> sagas,
                                                 const ProgramRunner& runner = run);

/// A saga is played until shortly after its last recorded step.
[[nodiscard]] TimePoint end_of_play(const casefile::v1::Case& one);
[[nodiscard]] Script script_of(const SagaRerun& rerun);
/// Plays the sagas, again if they were played before, and puts what happens into their reports.
void play_on(const std::vector<Program>& programs, const std::vector<SagaRerun*>& sagas, const ProgramRunner& runner);

/// The case on which a program repeats this run of the saga's reports.
[[nodiscard]] casefile::v1::Case case_of_run(const SagaRerun& rerun, const casefile::v1::Run& run);

}  // namespace quadrille::cases
