#pragma once

#include "replay/cases/prediction.hpp"
#include "replay/cases/shared_streams.hpp"
#include "replay/cases/sharing.hpp"

namespace quadrille::cases {

/// What `case what-if` says about one saga.
struct Forecast {
  std::string key;
  Prediction prediction;
  bool may_have_changed = false;  ///< otherwise only `prediction.recorded` is set
  std::string first_difference;   ///< the step that the others follow from; empty if none is known to differ
  bool is_fully_checked = false;
  bool rests_on_scratch = false;      ///< its SQL has changed, and has met only the rows of the migrations
  std::optional<Prediction> alone{};  ///< the prediction that only the other sagas have put in doubt
};

/// As if no other saga had changed. The arguments are those of predict_ending().
[[nodiscard]] Forecast forecast_alone(const SagaRerun& rerun, const history::Declared* contracts,
                                      const std::set<std::string>& rerun_participants);

/// Predicts the endings of sagas that may affect each other.
class Forecaster {
 public:
  /// Returns the contracts that declare a saga's events, or null.
  using ContractFinder = std::function<const history::Declared*(const casefile::v1::Case&)>;

  Forecaster(std::vector<Program> programs, ContractFinder find_contracts, ProgramRunner runner = run);

  /// Reruns the next sagas. A change reaches the later sagas of its aggregates, so pass the oldest first.
  std::vector<SagaRerun> add(std::vector<SagaWithPast> sagas);
  /// In the order in which the sagas were added.
  [[nodiscard]] std::vector<Forecast> finish() &&;

 private:
  /// The changes of other sagas on which a saga was played.
  struct Basis {
    std::string saga_id;
    SharedStreams::Uses uses;
    std::uint64_t revision = 0;
    TimePoint start;
  };

  /// Returns the revision of the shared streams on which each saga was played last.
  std::vector<std::uint64_t> carry_changes_over(std::vector<SagaRerun>& reruns);
  void doubt_races(std::vector<SagaRerun>& reruns) const;
  void remember(const SagaRerun& rerun, std::uint64_t revision);

  const std::vector<Program> programs_;
  const ContractFinder find_contracts_;
  const ProgramRunner runner_;
  std::set<std::string> participants_;
  SharedStreams streams_;
  // These have an entry for each saga.
  std::vector<Forecast> forecasts_;
  std::vector<SharingSaga> sharing_;
  std::vector<Basis> bases_;
};

}  // namespace quadrille::cases
