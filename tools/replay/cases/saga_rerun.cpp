#include "replay/cases/saga_rerun.hpp"

#include "core/short_name.hpp"
#include "core/timestamp.hpp"
#include "replay/cases/played_reports.hpp"

#include <algorithm>
#include <set>

namespace quadrille::cases {
namespace {

using casefile::v1::RecordedEvent;
using casefile::v1::Run;

/// Whether the next steps get the events that the run really returns now.
bool passes_on_its_result(const Run& run) {
  if (run.stopped() || run.verdict() == casefile::v1::NEW_ERROR) return false;  // its recorded events stand in
  return run.assumed().empty();                                                 // otherwise its events rest on a guess
}

/// By event id: why the event may not be what its step would return now.
std::map<std::string, std::string> doubtful_events(const SagaRerun& rerun) {
  std::set<std::string> players;
  std::set<std::string> without_result;
  for (const auto& [program, report] : rerun.reports) {
    if (report.could_not().empty()) players.insert(report.participant());
    for (const auto& run : report.run())
      if (!passes_on_its_result(run)) without_result.insert(run.event_id().begin(), run.event_id().end());
  }
  std::set<std::string> changed;
  for (const auto& event : rerun.saga.header().carried_event()) changed.insert(event.id());
  std::map<std::string, std::string> doubts;
  for (const auto& event : rerun.course ? rerun.course->saga.event() : rerun.saga.event()) {
    const auto& cause = event.causation_id();
    const auto what = "its trigger, which rests on " + short_name(event.type());
    if (doubts.contains(cause))
      doubts[event.id()] = doubts.at(cause);
    else if (without_result.contains(event.id()))
      doubts[event.id()] = what + " from a step without a checked result";
    else if (!players.contains(event.source()) && changed.contains(cause))
      doubts[event.id()] = what + " as recorded; pass a current program of " + event.source() + " too";
  }
  return doubts;
}

void note_doubts(SagaRerun& rerun) {
  const auto doubts = doubtful_events(rerun);
  for (auto& [program, report] : rerun.reports)
    for (auto& run : *report.mutable_run())
      if (!run.step().empty() && run.verdict() != casefile::v1::VARIED && doubts.contains(run.cause_id()))
        run.add_unchecked(doubts.at(run.cause_id()));
}

/// The earlier orders of a busy account matter only to the participant that keeps the account.
casefile::v1::Case case_for(const Program& program, const casefile::v1::Case& one) {
  if (program.participant.empty()) return one;
  casefile::v1::Case own;
  *own.mutable_header() = one.header();
  for (const auto& event : one.event())
    if (event.saga_id() == one.header().saga_id() || event.source() == program.participant) *own.add_event() = event;
  return own;
}

void compare(const Program& program, std::size_t index, std::vector<SagaRerun>& all, const ProgramRunner& runner) {
  std::vector<SagaRerun*> involved;
  std::vector<casefile::v1::Case> sagas;
  casefile::PastWriter pasts(program.participant);
  for (auto& one : all) {
    if (program.only_if_involved && !takes_part(one.saga, program.participant)) continue;
    involved.push_back(&one);
    pasts.write(one.past, *sagas.emplace_back(case_for(program, one.saga)).mutable_header());
  }
  if (sagas.empty()) return;
  auto reports = runner(program, sagas);
  for (std::size_t i = 0; i < involved.size(); ++i) involved[i]->reports[index] = std::move(reports[i]);
}

/// A step that only throws, or lacks an answer, has no other result that the engine could go on from.
bool needs_play(const SagaRerun& rerun) {
  if (rerun.saga.header().keeps_events()) return false;
  return std::ranges::any_of(rerun.reports, [](const auto& entry) {
    return std::ranges::any_of(entry.second.run(), [](const Run& run) {
      return run.verdict() == casefile::v1::DIFFERENT && !run.stopped() && run.error().empty();
    });
  });
}

}  // namespace

void SagaBatch::add(SagaWithPast one) {
  events_ += static_cast<std::size_t>(one.saga.event_size());
  for (const auto& [stream, past] : one.past) shared_events_ += past.events.size();
  sagas_.push_back(std::move(one));
}

bool SagaBatch::is_full() const {
  constexpr std::size_t max_sagas = 1'000;
  constexpr std::size_t max_events = 20'000;
  constexpr std::size_t max_shared_events = 1'000'000;
  return sagas_.size() >= max_sagas || events_ >= max_events || shared_events_ >= max_shared_events;
}

std::vector<SagaWithPast> SagaBatch::take() {
  events_ = 0;
  shared_events_ = 0;
  return std::exchange(sagas_, {});
}

TimePoint end_of_play(const casefile::v1::Case& one) {
  // The timer that has ended the recorded saga may now be armed a little later.
  constexpr std::chrono::seconds margin{10};
  TimePoint last;
  for (const auto& event : one.event())
    if (event.saga_id() == one.header().saga_id()) last = std::max(last, to_time(event.recorded_at()));
  for (const auto& record : one.header().step_record())
    last = std::max(last, TimePoint(std::chrono::microseconds(record.time_us())));
  return last + margin;
}

Script script_of(const SagaRerun& rerun) {
  Script script{.recorded = &rerun.saga, .others = rerun.others};
  script.others.past.insert(rerun.past.begin(), rerun.past.end());  // the streams that no other saga has changed
  script.settings.set_compares(true);
  *script.settings.mutable_pace()->mutable_horizon() = to_timestamp(end_of_play(rerun.saga));
  return script;
}

void play_on(const std::vector<Program>& programs, const std::vector<SagaRerun*>& sagas, const ProgramRunner& runner) {
  std::vector<Script> scripts;
  for (const auto* one : sagas) scripts.push_back(script_of(*one));
  auto courses = play(programs, scripts, runner);
  for (std::size_t i = 0; i < sagas.size(); ++i) {
    show_course(std::move(courses[i]), *sagas[i]);
    note_doubts(*sagas[i]);
  }
}

std::vector<SagaRerun> rerun(const std::vector<Program>& programs, std::vector<casefile::v1::Case> sagas,
                             const ProgramRunner& runner) {
  std::vector<SagaWithPast> batch;
  batch.reserve(sagas.size());
  for (auto& one : sagas) batch.push_back({std::move(one)});
  return rerun_batch(programs, std::move(batch), runner);
}

std::vector<SagaRerun> rerun_batch(const std::vector<Program>& programs, std::vector<SagaWithPast> sagas,
                                   const ProgramRunner& runner) {
  std::vector<SagaRerun> all(sagas.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].saga = std::move(sagas[i].saga);
    all[i].past = std::move(sagas[i].past);
  }
  for (std::size_t i = 0; i < programs.size(); ++i) compare(programs[i], i, all, runner);
  std::vector<SagaRerun*> changed;
  for (auto& one : all) {
    one.differs_from = first_difference_at(one.reports);
    if (needs_play(one))
      changed.push_back(&one);
    else
      note_doubts(one);
  }
  play_on(programs, changed, runner);
  return all;
}

casefile::v1::Case case_of_run(const SagaRerun& rerun, const Run& run) {
  auto one = whole_case({rerun.saga, rerun.past});
  if (run.is_played() && rerun.course) *one.mutable_header() = rerun.course->saga.header();
  return one;
}

}  // namespace quadrille::cases
