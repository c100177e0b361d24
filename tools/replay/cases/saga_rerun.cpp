#include "replay/cases/saga_rerun.hpp"

#include "core/short_name.hpp"
#include "core/timestamp.hpp"
#include "replay/casefile/case_events.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace quadrille::cases {
namespace {

using casefile::v1::RecordedEvent;

/// Puts the changes of the reports into the saga. False if it has them already.
bool carry_changes(SagaRerun& rerun) {
  casefile::v1::Header next;
  for (const auto& [program, report] : rerun.reports) {
    next.mutable_carried_event()->MergeFrom(report.carried_event());
    next.mutable_dropped_event()->MergeFrom(report.dropped_event());
  }
  auto& header = *rerun.saga.mutable_header();
  const auto same = [](const auto& one, const auto& other) {
    return one.id() == other.id() && one.payload() == other.payload();
  };
  if (std::ranges::equal(next.carried_event(), header.carried_event(), same) &&
      std::ranges::equal(next.dropped_event(), header.dropped_event()))
    return false;
  *header.mutable_carried_event() = next.carried_event();
  *header.mutable_dropped_event() = next.dropped_event();
  return true;
}

/// The causation id of a run's events. A report names none for a command, and one that was refused has none.
std::optional<std::string> cause_of(const casefile::v1::Case& saga, const std::string& participant,
                                    const casefile::v1::Run& run) {
  if (run.start() != casefile::v1::Run::COMMAND) return run.cause_id();
  const auto& records = saga.header().step_record();
  if (run.has_step_record() && run.step_record() >= 0 && run.step_record() < records.size())
    return records[run.step_record()].cause_id();
  for (const auto& event : saga.event())
    if (!run.recorded().empty() && event.source() == participant && to_time(event.recorded_at()) == to_time(run.at()))
      return event.causation_id();
  return std::nullopt;
}

/// Whether the next steps get the events that the run really returns now.
bool passes_on_its_result(const casefile::v1::Run& run) {
  if (run.stopped() || run.verdict() == casefile::v1::NEW_ERROR) return false;  // its recorded events stand in
  return run.assumed().empty();                                                 // otherwise its events rest on a guess
}

/// By event id: why the recorded event may not be what its step would return now.
std::map<std::string, std::string> doubtful_events(const SagaRerun& rerun) {
  std::set<std::string> carriers;
  std::set<std::pair<std::string, std::string>> without_result;  // participant and cause
  for (const auto& [program, report] : rerun.reports) {
    if (report.could_not().empty()) carriers.insert(report.participant());
    for (const auto& run : report.run()) {
      if (passes_on_its_result(run)) continue;
      if (const auto cause = cause_of(rerun.saga, report.participant(), run))
        without_result.emplace(report.participant(), *cause);
    }
  }
  std::map<std::string, std::string> doubts;
  const auto& carried = rerun.saga.header().carried_event();
  for (const auto* events : {&rerun.saga.event(), &carried})
    for (const auto& event : *events) {
      const auto& cause = event.causation_id();
      const auto what = "its trigger, which rests on " + short_name(event.type());
      if (doubts.contains(cause))
        doubts[event.id()] = doubts.at(cause);
      else if (without_result.contains({event.source(), cause}))
        doubts[event.id()] = what + " from a step without a checked result";
      else if (!carriers.contains(event.source()) && std::ranges::count(carried, cause, &RecordedEvent::id) > 0)
        doubts[event.id()] = what + " as recorded; pass a current program of " + event.source() + " too";
    }
  return doubts;
}

void note_doubts(SagaRerun& rerun, bool has_settled) {
  const auto doubts = doubtful_events(rerun);
  for (auto& [program, report] : rerun.reports) {
    for (auto& run : *report.mutable_run()) {
      if (run.step().empty() || run.verdict() == casefile::v1::VARIED) continue;
      if (doubts.contains(run.cause_id())) run.add_unchecked(doubts.at(run.cause_id()));
      if (!has_settled) run.add_unchecked("its trigger, because a step returns other events in every rerun");
    }
  }
}

void run_round(const Program& program, std::size_t index, std::vector<SagaRerun*> open, const ProgramRunner& runner) {
  const auto is_wanted = [&](const SagaRerun* one) {
    return !program.only_if_involved || takes_part(one->saga, program.participant);
  };
  for (auto* one : open) one->reports.erase(index);
  std::erase_if(open, [&](auto* one) { return !is_wanted(one) && one->saga.header().carried_event().empty(); });
  if (open.empty()) return;
  std::vector<casefile::v1::Case> sagas;
  sagas.reserve(open.size());
  for (const auto* one : open) sagas.push_back(one->saga);
  auto reports = runner(program, sagas);
  for (std::size_t i = 0; i < open.size(); ++i)
    if (is_wanted(open[i]) || !reports[i].run().empty()) open[i]->reports[index] = std::move(reports[i]);
}

}  // namespace

std::vector<SagaRerun> rerun(const std::vector<Program>& programs, std::vector<casefile::v1::Case> sagas,
                             const ProgramRunner& runner) {
  constexpr int most_new_events = 200;
  std::vector<SagaRerun> all(sagas.size());
  std::vector<SagaRerun*> open;
  for (std::size_t i = 0; i < all.size(); ++i) open.emplace_back(&all[i])->saga = std::move(sagas[i]);
  for (int round = 0; !open.empty(); ++round) {
    for (std::size_t i = 0; i < programs.size(); ++i) run_round(programs[i], i, open, runner);
    std::erase_if(open, [&](SagaRerun* one) {
      const bool has_settled = !carry_changes(*one);
      // Each round settles at least one more event, unless a step is random or loops.
      const auto events = one->saga.event_size() + std::min(one->saga.header().carried_event_size(), most_new_events);
      if (!has_settled && round <= events) return false;
      note_doubts(*one, has_settled);
      return true;
    });
  }
  return all;
}

}  // namespace quadrille::cases
