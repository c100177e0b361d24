#pragma once

#include "ports/store.hpp"
#include "quadrille/casefile/v1/report.pb.h"
#include "quadrille/participant.hpp"
#include "replay/rerun/effect_comparison.hpp"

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
  bool used_outcome = false;       ///< the step asked for `recorded`
  bool unanswerable = false;       ///< one of them ended the step
  std::vector<casefile::v1::Wanted> wanted;
  std::map<std::string, std::chrono::milliseconds> chosen;  ///< deadlines, by timer step
  std::optional<EffectComparison> effects;                  ///< set if the run has a step record
  Transaction* tables = nullptr;  ///< takes the step's SQL if its own transaction is in memory
  std::string run;                ///< STEP:CAUSE-ID
};

/// Holds and sums of counted resources, by name.
using Ledger = std::map<std::string, casefile::v1::Resource>;

/// Opens an empty store with the participant's own tables, for one run; the one before is gone by then.
using Scratch = std::function<std::unique_ptr<Store>()>;

/// Stands between the runtime and the steps of a participant in a rerun: answers from the record what a step would ask
/// the world, and notes what it asked. Used by one thread; the participant outlives it.
class WatchedParticipant final : public Participant {
 public:
  /// Without `scratch` runs are in memory, where statements of the service's own are not carried out.
  explicit WatchedParticipant(Participant& inner, Scratch scratch = {}) : inner_(inner), scratch_(std::move(scratch)) {}

  /// What a run has before it begins. The clock outlives it.
  [[nodiscard]] std::unique_ptr<Store> empty_store(const Clock& clock) const;

  /// Empty tables of the participant's own; null without `scratch`.
  [[nodiscard]] std::unique_ptr<Store> empty_tables() const { return scratch_ ? scratch_() : nullptr; }

  /// Stands around each call of a step, if the runtime decides when steps run. It has to call watch() before `run`.
  using Outcome = std::unique_ptr<google::protobuf::Message>;
  using Around = std::function<Outcome(int step_index, const google::protobuf::Message& trigger, const Step& step,
                                       const std::function<Outcome()>& run)>;
  void around(Around call) { around_ = std::move(call); }

  /// For the runs that follow.
  void watch(Watch& watch) { watch_ = &watch; }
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
  const Scratch scratch_;
  Around around_;
  Watch* watch_ = nullptr;
  Ledger ledger_;
  std::string break_at_;
};

}  // namespace quadrille::rerun
