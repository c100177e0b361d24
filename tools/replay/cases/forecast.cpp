#include "replay/cases/forecast.hpp"

#include "core/timestamp.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/cases/played_reports.hpp"
#include "replay/cases/tally.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace quadrille::cases {
namespace {

/// A change on a busy account can reach each later order in turn. Those beyond these limits cannot be told.
constexpr int most_waves = 10;
constexpr std::size_t most_sagas_per_wave = 50;

/// A changed event must not be counted among the many sagas in which only the text of a statement differs.
std::string difference_text(const casefile::v1::Run& run) {
  const auto is_effect = [](const std::string& line) { return line.find_first_of("+-~") == 0; };
  if (casefile::recorded_result(run) != casefile::current_result(run)) return result_change_text(run);
  return result_change_text(run) +
         (std::ranges::all_of(run.difference(), is_effect) ? " with other effects" : " with other content");
}

std::string first_difference(const SagaRerun& rerun) {
  std::map<std::pair<std::size_t, TimePoint>, std::string> causes_first;
  for (const auto& [program, report] : rerun.reports)
    for (const auto& run : report.run())
      if (is_finding(run))
        causes_first.emplace(std::pair(changed_causes(rerun.saga, run), to_time(run.at())),
                             report.participant() + "." + difference_text(run));
  return causes_first.empty() ? "" : causes_first.begin()->second;
}

bool may_have_changed(const SagaRerun& rerun) {
  return !rerun.doubts.empty() || std::ranges::any_of(rerun.reports, [](const auto& entry) {
    return casefile::has_findings(entry.second) || !entry.second.could_not().empty();
  });
}

bool has_differences(const SagaRerun& rerun) {
  return std::ranges::any_of(rerun.reports | std::views::values, casefile::has_findings);
}

std::multiset<std::string> event_types(const Course& course) {
  std::multiset<std::string> types;
  for (const auto& event : course.saga.event()) types.insert(event.type());
  return types;
}

/// A participant of the saga that has no program, and whose timers and clock a play therefore cannot try. May be empty.
std::string absent_participant(const SagaRerun& rerun, const contract::Model& model,
                               const std::set<std::string>& present) {
  for (const auto& event : rerun.saga.event()) {
    const auto* source = model.find_participant(event.source());
    if (source != nullptr && !source->external && !present.contains(source->name)) return source->name;
  }
  return {};
}

bool has_ending(const Forecast& forecast) {
  const auto kind = forecast.prediction.kind;
  return forecast.may_have_changed && (kind == Prediction::Kind::same_ending || kind == Prediction::Kind::other_ending);
}

/// The time from which the rerun does not know what the saga would do.
TimePoint unknown_from(const SagaRerun& rerun, const Forecast& forecast, const Footprint& footprint) {
  if (!forecast.may_have_changed) return TimePoint::max();
  if (!rerun.course || !has_ending(forecast))
    return footprint.differs_from != TimePoint::max() ? footprint.differs_from : start_of(rerun.saga);
  // A saga that still runs where its play ends may yet debit the account of a later one.
  return forecast.prediction.is_unfinished ? end_of_play(rerun.saga) : TimePoint::max();
}

void cannot_tell(const std::string& why, Forecast& forecast) {
  if (forecast.may_have_changed && forecast.prediction.kind == Prediction::Kind::cannot_tell) return;
  forecast.alone = forecast.prediction;
  if (!std::exchange(forecast.may_have_changed, true)) forecast.alone->kind = Prediction::Kind::same_ending;
  forecast.prediction = {Prediction::Kind::cannot_tell, forecast.prediction.recorded, "", why};
}

}  // namespace

Forecast forecast_alone(const SagaRerun& rerun, const history::Declared* contracts,
                        const std::set<std::string>& rerun_participants) {
  Forecast forecast;
  forecast.key = casefile::business_key(rerun.saga);
  forecast.may_have_changed = may_have_changed(rerun);
  forecast.first_difference = first_difference(rerun);
  forecast.is_fully_checked =
      std::ranges::all_of(rerun.reports, [](const auto& entry) { return casefile::is_fully_checked(entry.second); });
  if (forecast.may_have_changed)
    forecast.prediction = predict_ending(rerun, contracts, rerun_participants);
  else if (contracts != nullptr)
    forecast.prediction.recorded = ending_of(rerun.saga, *contracts);
  return forecast;
}

Forecaster::Forecaster(std::vector<Program> programs, ContractFinder find_contracts, ProgramRunner runner)
    : programs_(std::move(programs)), find_contracts_(std::move(find_contracts)), runner_(std::move(runner)) {
  for (const auto& program : programs_) participants_.insert(program.participant);
}

std::vector<SagaRerun> Forecaster::add(std::vector<SagaWithPast> sagas) {
  auto reruns = rerun_batch(programs_, std::move(sagas), runner_);
  const auto revisions = carry_changes_over(reruns);
  doubt_races(reruns);
  for (std::size_t i = 0; i < reruns.size(); ++i) remember(reruns[i], revisions[i]);
  return reruns;
}

std::vector<std::uint64_t> Forecaster::carry_changes_over(std::vector<SagaRerun>& reruns) {
  std::vector<std::uint64_t> revisions(reruns.size());
  for (const auto& one : reruns) streams_.update(one);
  for (int wave = 0; wave < most_waves; ++wave) {
    std::vector<SagaRerun*> outdated;
    for (std::size_t i = 0; i < reruns.size() && outdated.size() < most_sagas_per_wave; ++i) {
      const auto revision = streams_.revision_for(reruns[i].saga.header().saga_id(), SharedStreams::uses_of(reruns[i]));
      if (revision == revisions[i]) continue;
      revisions[i] = revision;
      streams_.carry_into(reruns[i]);
      outdated.push_back(&reruns[i]);
    }
    if (outdated.empty()) break;
    play_on(programs_, outdated, runner_);
    for (const auto* one : outdated) streams_.update(*one);
  }
  return revisions;
}

/// Nobody knows how long the steps and events after the first difference would have taken. So the saga is also played
/// faster and slower, and a course that depends on that cannot be told.
void Forecaster::doubt_races(std::vector<SagaRerun>& reruns) const {
  std::vector<SagaRerun*> sagas;
  std::vector<Script> scripts;
  for (auto& one : reruns) {
    if (!one.course || !one.doubts.empty() || !has_differences(one)) continue;
    sagas.insert(sagas.end(), 2, &one);
    *scripts.emplace_back(script_of(one)).settings.mutable_pace()->mutable_uniform_from() =
        to_timestamp(one.differs_from);
    scripts.emplace_back(script_of(one)).settings.mutable_pace()->set_is_slow(true);
  }
  const auto courses = play(programs_, scripts, runner_);
  for (std::size_t i = 0; i < sagas.size(); ++i) {
    auto& one = *sagas[i];
    const auto* contracts = find_contracts_(one.saga);
    if (contracts == nullptr || !one.course || event_types(courses[i]) == event_types(*one.course)) continue;
    one.doubts.push_back("a race decides its course: if its steps take another time, it has other events and is " +
                         ending_of(courses[i].saga, *contracts));
  }
}

void Forecaster::remember(const SagaRerun& rerun, std::uint64_t revision) {
  static const contract::Model no_contracts;
  const auto* contracts = find_contracts_(rerun.saga);
  const auto& model = contracts != nullptr ? contracts->graph().model() : no_contracts;
  auto& forecast = forecasts_.emplace_back(forecast_alone(rerun, contracts, participants_));
  auto footprint = footprint_of(rerun, model);
  if (const auto absent = absent_participant(rerun, model, participants_);
      has_ending(forecast) && footprint.changes_pace && !absent.empty())
    forecast.prediction = {Prediction::Kind::cannot_tell, forecast.prediction.recorded, "",
                           "its steps now take another time, and " + absent + " was not rerun"};
  forecast.rests_on_scratch = footprint.changes_sql && std::ranges::any_of(programs_, &Program::has_scratch);
  const auto from = unknown_from(rerun, forecast, footprint);
  sharing_.push_back({forecast.key, std::move(footprint), from});
  bases_.push_back({rerun.saga.header().saga_id(), SharedStreams::uses_of(rerun), revision, start_of(rerun.saga)});
}

std::vector<Forecast> Forecaster::finish() && {
  for (std::size_t i = 0; i < bases_.size(); ++i) {
    const auto& [saga_id, uses, revision, start] = bases_[i];
    if (streams_.revision_for(saga_id, uses) == revision) continue;
    cannot_tell("it shares an aggregate with more changed sagas than a rerun follows", forecasts_[i]);
    sharing_[i].unknown_from = std::min(sharing_[i].unknown_from, start);
  }
  const auto doubts = doubts_from_sharing(sharing_);
  for (std::size_t i = 0; i < doubts.size(); ++i)
    if (!doubts[i].empty()) cannot_tell(doubts[i], forecasts_[i]);
  return std::move(forecasts_);
}

}  // namespace quadrille::cases
