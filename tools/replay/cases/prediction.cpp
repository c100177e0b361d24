#include "replay/cases/prediction.hpp"

#include "contract/participant_traits.hpp"
#include "history/standing.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "replay/step_runs.hpp"

#include <algorithm>

namespace quadrille::cases {
namespace {

/// A step's run with its participant.
struct ReportedRun {
  const std::string& participant;
  const casefile::v1::Run& run;
  bool was_stuck = false;  ///< its step was, in the recording

  [[nodiscard]] std::string name() const { return participant + "." + run.step(); }

  [[nodiscard]] Prediction as_failure(const std::string& recorded_ending) const {
    Prediction prediction{Prediction::Kind::step_fails, recorded_ending, "", name()};
    prediction.is_temporary = run.error_is_temporary();
    return prediction;
  }

  /// What the rerun has only guessed, and how.
  [[nodiscard]] std::string guess_text() const {
    const auto explains_it = [this](const std::string& text) { return text.starts_with(run.assumed()); };
    const auto found = std::ranges::find_if(run.unchecked(), explains_it);
    return found == run.unchecked().end() ? run.assumed() : *found;
  }

  /// Its trigger and its answers are certain, so the step would really throw.
  [[nodiscard]] bool surely_throws_anew() const {
    return run.verdict() == casefile::v1::NEW_ERROR && run.unchecked().empty();
  }

  /// A client's command that is refused again holds nothing up, but a webhook that is parked again does.
  [[nodiscard]] bool holds_saga_up() const {
    if (run.verdict() == casefile::v1::IN_FLIGHT || (run.start() == casefile::v1::Run::COMMAND && !was_stuck))
      return false;
    return !run.error().empty() && !run.stopped();
  }
};

/// The states of a saga's parts, of which most sagas have one.
struct SagaEnding {
  std::string name;
  bool is_over = true;
};

SagaEnding saga_ending(const casefile::v1::Case& saga, const history::Declared& contracts) {
  auto events = replay::own_events(saga);
  if (events.empty()) return {"not started", false};
  SagaEnding ending;
  for (const auto& part : history::standings(&contracts, std::move(events), TimePoint{})) {
    ending.name += (ending.name.empty() ? "" : " then ") + std::string(history::name_of(part.nominal_state));
    ending.is_over &= history::is_over(part.nominal_state);
  }
  return ending;
}

/// Each with its participant.
std::set<std::pair<std::string, std::string>> stuck_steps(const casefile::v1::Case& saga) {
  std::set<std::pair<std::string, std::string>> steps;
  for (const auto& event : replay::own_events(saga))
    if (v1::StepStuck stuck; event.type == stuck.GetTypeName() && stuck.ParseFromString(event.payload))
      steps.emplace(stuck.participant(), stuck.step());
  return steps;
}

class EndingPredictor {
 public:
  EndingPredictor(const SagaRerun& rerun, const history::Declared& contracts) : rerun_(rerun), contracts_(contracts) {
    const auto stuck = stuck_steps(rerun.saga);
    for (const auto& [program, report] : rerun.reports)
      for (const auto& run : report.run())
        if (!run.other_saga())
          runs_.push_back({report.participant(), run, stuck.contains({report.participant(), run.step()})});
    const auto& header = rerun.saga.header();
    for (const auto& event : header.carried_event()) changed_types_.insert(event.type());
    const std::set<std::string> dropped(header.dropped_event().begin(), header.dropped_event().end());
    for (const auto& event : rerun.saga.event())
      if (dropped.contains(event.id())) changed_types_.insert(event.type());
  }

  [[nodiscard]] Prediction predict(const std::set<std::string>& rerun_participants) const {
    using Kind = Prediction::Kind;
    const auto before = saga_ending(rerun_.saga, contracts_);
    const auto thrower = std::ranges::find_if(runs_, &ReportedRun::surely_throws_anew);
    if (thrower != runs_.end() && rerun_.doubts.empty()) return thrower->as_failure(before.name);
    for (const auto& doubt : {unknown_result(), missing_program(rerun_participants), unchecked_effect()})
      if (!doubt.empty()) return {Kind::cannot_tell, before.name, "", doubt};
    if (!rerun_.doubts.empty()) return {Kind::cannot_tell, before.name, "", rerun_.doubts.front()};
    if (keeps_its_course() || !rerun_.course)
      return {.kind = Kind::same_ending,
              .recorded = before.name,
              .predicted = before.name,
              .reason = "",
              .is_unfinished = !before.is_over};

    const auto now = saga_ending(rerun_.course->saga, contracts_);
    const auto failing = std::ranges::find_if(runs_, &ReportedRun::holds_saga_up);
    // A parked step keeps its saga STUCK even after a timeout has cancelled that, unless something has superseded it.
    const bool stays_parked = failing != runs_.end() && failing->was_stuck && !before.is_over;
    if (stays_parked || (!now.is_over && failing != runs_.end())) return failing->as_failure(before.name);
    Prediction prediction{now.name == before.name ? Kind::same_ending : Kind::other_ending, before.name, now.name, ""};
    prediction.is_unfinished = !now.is_over;
    return prediction;
  }

 private:
  /// No event changes, and the same steps fail.
  [[nodiscard]] bool keeps_its_course() const {
    const auto fails_as_recorded = [](const ReportedRun& one) {
      return one.run.error().empty() == one.run.recorded_error().empty();
    };
    return changed_types_.empty() && std::ranges::all_of(runs_, fails_as_recorded);
  }

  [[nodiscard]] std::string unknown_result() const {
    for (const auto& [program, report] : rerun_.reports)
      if (!report.could_not().empty()) return report.participant() + " could not be run";
    for (const auto& one : runs_) {
      const auto& run = one.run;
      if (run.verdict() == casefile::v1::IN_FLIGHT && !rerun_.course) continue;
      const auto flag = run.answer_flag().empty() ? "" : "; add " + run.answer_flag();
      if (!run.asked().empty()) return one.name() + " needs " + *run.asked().rbegin() + flag;
      if (!run.assumed().empty())
        return one.name() + " needs " + (flag.empty() ? one.guess_text() : run.assumed() + flag);
      if (run.verdict() == casefile::v1::NOT_RUN) return "a step of " + one.participant + " was not run: " + run.note();
    }
    return {};
  }

  [[nodiscard]] std::string missing_program(const std::set<std::string>& rerun_participants) const {
    const auto& graph = contracts_.graph();
    for (const auto& type : changed_types_) {
      const auto event = contracts_.event_of(type);
      if (event < 0) continue;
      for (const auto node : graph.next(event)) {
        const auto& step = graph.step(node);
        if (rerun_participants.contains(step.participant) || contract::only_observes(graph.model(), step.participant))
          continue;
        return step.participant + " takes " + graph.label(event) + ", and was not rerun";
      }
    }
    return {};
  }

  [[nodiscard]] std::string unchecked_effect() const {
    for (const auto& one : runs_)
      if (!one.run.unchecked().empty()) return one.name() + " is not checked for " + one.run.unchecked(0);
    return {};
  }

  const SagaRerun& rerun_;
  const history::Declared& contracts_;
  std::vector<ReportedRun> runs_;
  std::set<std::string> changed_types_;
};

}  // namespace

std::string ending_of(const casefile::v1::Case& saga, const history::Declared& contracts) {
  return saga_ending(saga, contracts).name;
}

Prediction predict_ending(const SagaRerun& rerun, const history::Declared* contracts,
                          const std::set<std::string>& rerun_participants) {
  if (contracts != nullptr) return EndingPredictor(rerun, *contracts).predict(rerun_participants);
  return {Prediction::Kind::cannot_tell, "", "",
          "the contracts of its events are not known; run the command in the project's folder"};
}

}  // namespace quadrille::cases
