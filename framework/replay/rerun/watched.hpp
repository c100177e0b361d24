#pragma once

#include "ports/store.hpp"
#include "quadrille/casefile/v1/report.pb.h"
#include "quadrille/participant.hpp"
#include "replay/rerun/effect_comparison.hpp"
#include "replay/rerun/own_tables.hpp"
#include "replay/rerun/supplied_answers.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille::rerun {

/// What is known of a run from the record, and what the step asked for meanwhile.
struct Watch {
  bool outcome_recorded = false;                                ///< the record says what the step said
  std::shared_ptr<const google::protobuf::Message> recorded{};  ///< that outcome
  bool said_no = false;            ///< and that was a failure: what it wanted to hold was not free
  std::vector<std::string> asked;  ///< for which the record has no answer
  bool unanswerable = false;       ///< one of them ended the step
  std::string ending_error;        ///< the runtime's own, which has ended the recorded run although it was caught
  std::vector<casefile::v1::Wanted> wanted;
  std::string run;                                          ///< STEP:CAUSE-ID

  const control::v1::StepRecord* record = nullptr;
  bool compares_effects = false;  ///< the run has a record, or is known not to have happened
  bool has_diverged = false;      ///< the steps before it may have done something else than was recorded
  EffectComparison effects{control::v1::StepRecord::default_instance()};
  std::vector<const control::v1::Effect*> other_calls;  ///< answered in other runs of this step
  SuppliedAnswers supplied;
  std::string answer_flag;  ///< supplies the answer that the step lacks, or that is a guess
  std::vector<control::v1::Effect> performed;           ///< with their results
  std::string assumed;                                  ///< the last answer that is only a guess
  TimePoint::duration time_offset{};  ///< of Step::now() from the clock of a variation
  bool stopped_at_new_query = false;
  bool makes_up_answers = false;    ///< a new call gets an empty answer, because a test is to expect that call
  std::vector<const control::v1::Effect*> responses;  ///< the calls of earlier attempts that have one
  std::vector<std::string> judged_differently;        ///< a line for each such response
  std::optional<TimePoint> trigger_time;              ///< if the step has read it
  bool skipped_judge = false;                         ///< a call has no recorded response

  /// Ends the step, which needs `what`. Its result no longer counts, even if it catches the exception.
  void stop(const std::string& what);
  void throw_if_stopped() const;
  void assume(const std::string& what, const std::string& how);
};

/// Holds and sums of counted resources, by name.
using Ledger = std::map<std::string, casefile::v1::Resource>;

/// Stands between the runtime and the steps of a participant in a rerun: answers from the record what a step would ask
/// the world, and notes what it asked. Used by one thread; the participant outlives it.
class WatchedParticipant final : public Participant {
 public:
  explicit WatchedParticipant(Participant& inner, Scratch scratch = {}) : inner_(inner), tables_(std::move(scratch)) {}

  [[nodiscard]] OwnTables& tables() { return tables_; }
  /// Stands around each call of a step, if the runtime decides when steps run. It has to call watch() before `run`.
  using Outcome = std::unique_ptr<google::protobuf::Message>;
  using Around = std::function<Outcome(int step_index, Step& step, const std::function<Outcome()>& run)>;
  void around(Around call) { around_ = std::move(call); }

  /// Begins a run, which end_run() keeps or undoes.
  void watch(Watch& watch);
  void end_run(bool keeps);
  /// Raises SIGTRAP, for a debugger, just before the step of this run (STEP:CAUSE-ID) is called.
  void break_at(std::string run) { break_at_ = std::move(run); }
  [[nodiscard]] Ledger& ledger() { return ledger_; }

  [[nodiscard]] const google::protobuf::ServiceDescriptor& contract() const override { return inner_.contract(); }
  [[nodiscard]] std::string_view fingerprint() const override { return inner_.fingerprint(); }
  [[nodiscard]] std::unique_ptr<Aggregate> new_aggregate() const override { return inner_.new_aggregate(); }
  [[nodiscard]] std::unique_ptr<google::protobuf::Message> handle(int step_index,
                                                                  const google::protobuf::Message& trigger,
                                                                  const Aggregate& aggregate, Step& step) override;
  void upcasters(Upcasters& all) const override { inner_.upcasters(all); }

 private:
  Participant& inner_;
  OwnTables tables_;
  Around around_;
  Watch* watch_ = nullptr;
  Ledger ledger_;
  Ledger ledger_before_;
  std::string break_at_;
};

}  // namespace quadrille::rerun
