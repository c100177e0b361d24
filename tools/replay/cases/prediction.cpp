#include "replay/cases/prediction.hpp"

#include "history/supervision.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/step_runs.hpp"

#include <algorithm>

namespace quadrille::cases {
namespace {

/// A step's run with its participant.
struct ReportedRun {
  const std::string& participant;
  const casefile::v1::Run& run;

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

  /// A command that is refused again holds nothing up.
  [[nodiscard]] bool holds_saga_up() const {
    if (run.verdict() == casefile::v1::IN_FLIGHT || run.start() == casefile::v1::Run::COMMAND) return false;
    return !run.error().empty() && !run.stopped();
  }
};

/// The states of a saga's parts, of which most sagas have one.
struct SagaEnding {
  std::string name;
  bool is_over = true;
};

class EndingPredictor {
 public:
  EndingPredictor(const SagaRerun& rerun, const history::Declared& contracts)
      : rerun_(rerun), header_(rerun.saga.header()), contracts_(contracts), recorded_(replay::own_events(rerun.saga)) {
    for (const auto& [program, report] : rerun.reports)
      for (const auto& run : report.run())
        if (!run.other_saga()) runs_.push_back({report.participant(), run});
    apply_changes();
  }

  [[nodiscard]] Prediction predict(const std::set<std::string>& rerun_participants) const {
    using Kind = Prediction::Kind;
    const auto before = ending_of(recorded_);
    // The rerun has gone on from the recorded events of such a step, so it does not show what follows.
    if (const auto thrower = std::ranges::find_if(runs_, &ReportedRun::surely_throws_anew); thrower != runs_.end())
      return thrower->as_failure(before.name);
    for (const auto& doubt :
         {unknown_result(), missing_program(rerun_participants), unchecked_effect(), retimed_timer()})
      if (!doubt.empty()) return {Kind::cannot_tell, before.name, "", doubt};

    const auto now = keeps_its_course() ? before : ending_of(predicted_);
    const auto failing = std::ranges::find_if(runs_, &ReportedRun::holds_saga_up);
    const bool still_fails = !now.is_over && failing != runs_.end();
    if (still_fails && before.is_over) return failing->as_failure(before.name);
    if (still_fails || now.name == before.name) return {Kind::same_ending, before.name, before.name, ""};
    return {Kind::other_ending, before.name, now.name, ""};
  }

 private:
  /// Sorts the saga's events into those that happen in the rerun and those that it changes, adds or loses.
  void apply_changes() {
    std::map<std::string, Event> events;
    for (const auto& event : recorded_)
      if (!history::is_supervision(event)) events[event.id] = event;
    for (const auto& carried : header_.carried_event()) {
      events[carried.id()] = casefile::to_event(carried);
      changed_types_.insert(carried.type());
    }
    std::vector<Event> all;
    all.reserve(events.size());
    for (auto& [id, event] : events) all.push_back(std::move(event));
    // Recorded and new events count their versions apart.
    std::ranges::stable_sort(all, {}, [](const Event& event) { return std::pair(event.recorded_at, event.version); });
    std::map<StreamName, std::uint64_t> versions;
    for (auto& event : all) event.version = ++versions[event.stream];

    std::set<std::string> lost(header_.dropped_event().begin(), header_.dropped_event().end());
    for (std::size_t known = 0; known != lost.size();) {
      known = lost.size();
      for (const auto& event : all)
        if (lost.contains(event.causation_id)) lost.insert(event.id);
    }
    for (auto& event : all) {
      if (lost.contains(event.id))
        changed_types_.insert(event.type);
      else
        predicted_.push_back(std::move(event));
    }
  }

  /// No event changes, and the same steps fail.
  [[nodiscard]] bool keeps_its_course() const {
    const auto fails_as_recorded = [](const ReportedRun& one) {
      return one.run.error().empty() == one.run.recorded_error().empty();
    };
    return changed_types_.empty() && std::ranges::all_of(runs_, fails_as_recorded);
  }

  [[nodiscard]] SagaEnding ending_of(const std::vector<Event>& events) const {
    if (events.empty()) return {"not started", false};
    SagaEnding ending;
    for (const auto& part : history::standings(&contracts_, events, TimePoint{})) {
      ending.name += (ending.name.empty() ? "" : " then ") + std::string(history::name_of(part.nominal_state));
      ending.is_over &= history::is_over(part.nominal_state);
    }
    return ending;
  }

  [[nodiscard]] std::string unknown_result() const {
    for (const auto& [program, report] : rerun_.reports)
      if (!report.could_not().empty()) return report.participant() + " could not be run";
    for (const auto& one : runs_) {
      const auto& run = one.run;
      if (run.verdict() == casefile::v1::IN_FLIGHT) {
        // The rerun does not carry such a result on, although the change may be what lets the step run.
        const bool does_something = !run.said().empty() || !run.error().empty();
        if (does_something && !keeps_its_course()) return one.name() + " had not run yet when the saga was read";
        continue;
      }
      if (!run.asked().empty()) return one.name() + " needs " + *run.asked().rbegin();
      if (!run.assumed().empty()) return one.name() + " needs " + one.guess_text();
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
        if (step.emits().empty() || rerun_participants.contains(step.participant)) continue;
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

  [[nodiscard]] std::string retimed_timer() const {
    for (const auto& one : runs_)
      if (!one.run.retimed_timer().empty())
        return one.name() + " gives the timer " + one.run.retimed_timer() +
               " another time; try `quadrille case vary KEY`";
    return {};
  }

  const SagaRerun& rerun_;
  const casefile::v1::Header& header_;
  const history::Declared& contracts_;
  const std::vector<Event> recorded_;
  std::vector<ReportedRun> runs_;
  std::vector<Event> predicted_;
  std::set<std::string> changed_types_;
};

}  // namespace

Prediction predict_ending(const SagaRerun& rerun, const history::Declared* contracts,
                          const std::set<std::string>& rerun_participants) {
  if (contracts != nullptr) return EndingPredictor(rerun, *contracts).predict(rerun_participants);
  return {Prediction::Kind::cannot_tell, "", "",
          "the contracts of its events are not known; run the command in the project's folder"};
}

}  // namespace quadrille::cases
