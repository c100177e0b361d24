#include "replay/rerun/recorded_runs.hpp"

#include "core/short_name.hpp"
#include "core/timestamp.hpp"
#include "replay/rerun/compare.hpp"
#include "replay/rerun/run_line.hpp"
#include "replay/rerun/step_records.hpp"
#include "replay/rerun/version_order.hpp"

#include <algorithm>
#include <list>

namespace quadrille::rerun {
namespace {

using casefile::v1::Report;
using casefile::v1::Run;
using control::v1::StepRecord;
using Keep = Bench::Keep;

bool is_silent(const Did& did) { return did.error.empty() && did.said.empty(); }

class RunComparison {
 public:
  RunComparison(const runtime::Part& part, WatchedParticipant& participant, const Plan& plan,
                const casefile::v1::Case& one)
      : part_(part), tables_(participant.tables()), bench_(part, participant, plan.past), plan_(plan), case_(one) {}

  Report report() {
    for (const auto& attempt : attempts_by_version(plan_, case_.header())) {
      const auto& item = *attempt.item;
      if (item.run)
        repeat(attempt, *item.run);
      else
        list_events_without_run(item);
      if (attempt.has_events()) append(item);
    }
    for (const auto& run : unplaced_) give_up(run, plan_.ended ? Handled::surely : Handled::perhaps);
    list_runs_not_repeated();
    Report report;
    for (auto& line : lines_) *report.add_run() = std::move(line);
    bench_.describe(report);
    return report;
  }

 private:
  using Line = std::list<Run>::iterator;
  enum class Handled : std::uint8_t { surely, perhaps };

  /// A trigger with neither a record nor events, whose step is not silent in the states that were tried so far.
  struct Unplaced {
    PlannedRun run;
    Line line;
    Did did;
  };
  /// What the earlier attempts of a run have shown.
  struct Earlier {
    std::set<std::string> unchecked;
    const StepRecord* judged_differently = nullptr;  ///< the first such attempt, which the report shows
    bool last_differs = false;
  };

  void repeat(const Attempt& attempt, PlannedRun run) {
    const auto& item = *attempt.item;
    if (run.skipped != nullptr) return;
    if (attempt.is_main()) {
      if (!attempt.has_state) run.record = nullptr;
      return repeat_main_attempt(item, std::move(run));
    }
    if (!attempt.has_state || !run.missing.empty()) return;
    use_record(*attempt.record, run);
    if (!attempt.record->error().empty()) return check_failed_attempt(item, std::move(run));
    // Another step has ended the failures of this one, which then did nothing.
    if (!earlier_[&item].last_differs) compare(run, {}, add_line(run, {}));
  }

  void use_record(const StepRecord& record, PlannedRun& run) const {
    run.record = &record;
    run.record_index = plan_.record_indexes.at(&record);
    run.recorded_error = record.error();
  }

  /// An attempt may have failed for a cause outside of its record, such as its commit. Another result is therefore
  /// only not checked, unless a provider's response explains it.
  void check_failed_attempt(const Item& item, PlannedRun run) {
    const auto& record = *run.record;
    undo_later_edits(part_, case_, run);
    const auto did = attempt(run, {}, Keep::never);
    auto& earlier = earlier_[&item];
    if (record.outcome() == StepRecord::NOT_YET) {
      if (did.error.empty())
        earlier.unchecked.insert("an earlier attempt, which has waited for another event, and now does not");
      return;
    }
    const bool is_redacted = std::ranges::any_of(record.effect(), &control::v1::Effect::redacted_result);
    if (is_redacted && did.watch.unanswerable)
      earlier.unchecked.insert("a failed attempt, whose results are redacted; an export needs --with-personal-data");
    if (earlier.judged_differently != nullptr) return;
    if (!did.watch.judged_differently.empty() && !case_.header().keeps_events())
      earlier.judged_differently = &record;
    else if (did.error.empty() && has_other_events_than_last_attempt(item, record, did))
      earlier.unchecked.insert("a failed attempt, which now returns other events than the last attempt has recorded");
  }

  [[nodiscard]] bool has_other_events_than_last_attempt(const Item& item, const StepRecord& failed,
                                                        const Did& did) const {
    const auto* last = item.run ? item.run->record : nullptr;
    if (last == nullptr || !last->error().empty() || last->version() != failed.version()) return false;
    return !std::ranges::equal(did.said, today(part_, item.recorded), {}, &Event::type, &Event::type);
  }

  void repeat_main_attempt(const Item& item, PlannedRun run) {
    auto& earlier = earlier_[&item];
    if (earlier.judged_differently != nullptr) use_record(*earlier.judged_differently, run);
    give_up_older_triggers(run);
    const auto line = add_line(run, item.recorded);
    line->set_planned_run(plan_.index_of(item));
    if (!run.failed_attempts.empty()) *line->mutable_first_attempt_at() = to_timestamp(run.first_attempt_at());
    for (const auto& event : item.recorded) line->add_event_id(event.id);
    for (const auto& text : earlier.unchecked) line->add_unchecked(text);
    if (!run.missing.empty()) return stop_line(run.missing, *line);
    const bool has_outcome = !item.recorded.empty() || run.record != nullptr || !run.recorded_error.empty();
    if (!has_outcome) return try_without_record(std::move(run), line);
    compare(run, item.recorded, line);
    earlier.last_differs = line->verdict() == casefile::v1::DIFFERENT;
  }

  void compare(const PlannedRun& run, const std::vector<Event>& recorded, Line line) {
    if (recorded.empty() && run.record != nullptr) *line->mutable_at() = to_timestamp(time_of(*run.record));
    end_line(part_, recorded, attempt(run, recorded, recorded.empty() ? Keep::if_silent : Keep::always), *line);
    if (run.unknown_fields.empty()) return;
    // The rebuilt command lacks a value, so only the recorded result says anything.
    const auto field = "the field " + *run.unknown_fields.begin() + " of its command";
    if (line->verdict() == casefile::v1::SAME) return line->add_unchecked(field);
    line->set_verdict(casefile::v1::NOT_RECORDED);
    line->add_asked(field);
  }

  Did attempt(const PlannedRun& run, const std::vector<Event>& recorded, Keep keep) {
    auto watch = watch_for(part_, plan_, run, recorded);
    if (keep == Keep::never) watch.run.clear();  // a debugger stops at the attempt that is reported
    const auto changed = tables_.changed_tables();
    now_ = std::max(now_, run.at);
    auto did = bench_.run(run, std::move(watch), recorded.empty() ? now_ : run.at, keep);
    if (keep == Keep::never || (keep == Keep::if_silent && !is_silent(did))) tables_.changed_tables() = changed;
    return did;
  }

  /// Nothing says which state such a step has seen. It counts as the same if it is silent in any that it can have seen.
  void try_without_record(PlannedRun run, Line line) {
    auto did = attempt(run, {}, Keep::if_silent);
    *line->mutable_at() = to_timestamp(now_);
    if (!run.pending && !is_silent(did)) return unplaced_.push_back({std::move(run), line, std::move(did)});
    end_line(part_, {}, did, *line);
    if (!run.pending) return;
    line->clear_unchecked();
    line->set_verdict(casefile::v1::IN_FLIGHT);
  }

  void append(const Item& item) {
    now_ = std::max(now_, item.at);
    bench_.append(item.recorded, item.at);
    const auto& newest = item.recorded.back();
    for (auto& unplaced : std::exchange(unplaced_, {})) {
      const auto did = attempt(unplaced.run, {}, Keep::if_silent);
      if (!is_silent(did)) {
        unplaced_.push_back(std::move(unplaced));
        continue;
      }
      end_line(part_, {}, did, *unplaced.line);
      *unplaced.line->mutable_at() = to_timestamp(now_);
      unplaced.line->set_note("no outcome or run time was recorded: identical if it ran after " +
                              short_name(newest.type) + " " + newest.stream.text() + "@" +
                              std::to_string(newest.version));
      lines_.splice(lines_.end(), lines_, unplaced.line);
    }
  }

  /// A participant handles the versions of a stream in their order, so the older ones have no later state to try.
  void give_up_older_triggers(const PlannedRun& run) {
    if (run.start != Run::EVENT) return;
    for (auto& unplaced : std::exchange(unplaced_, {})) {
      const auto& trigger = unplaced.run.heard;
      if (trigger.stream == run.heard.stream && trigger.version < run.heard.version)
        give_up(unplaced, Handled::surely);
      else
        unplaced_.push_back(std::move(unplaced));
    }
  }

  void give_up(const Unplaced& unplaced, Handled handled) {
    end_line(part_, {}, unplaced.did, *unplaced.line);
    if (handled == Handled::perhaps) unplaced.line->set_verdict(casefile::v1::IN_FLIGHT);
  }

  Line add_line(const PlannedRun& run, const std::vector<Event>& recorded) {
    return lines_.insert(lines_.end(), begin_line(part_, tables_, run, recorded));
  }

  void list_events_without_run(const Item& item) {
    auto& line = lines_.emplace_back();
    line.set_verdict(casefile::v1::NOT_RUN);
    line.set_other_saga(item.recorded.front().saga_id != plan_.saga_id);
    line.set_key(item.recorded.front().stream.key);
    *line.mutable_at() = to_timestamp(item.at);
    line.set_note("the case does not contain its trigger; used as recorded");
    for (const auto& event : item.recorded) {
      if (!line.other_saga() || case_.header().for_test()) *line.add_recorded() = to_said(part_, event);
      line.add_event_id(event.id);
    }
  }

  void list_runs_not_repeated() {
    for (const auto& [record, why] : plan_.not_repeated) {
      auto& line = lines_.emplace_back();
      line.set_verdict(casefile::v1::NOT_RUN);
      line.set_step(record->step() + record->unobserved_step());
      *line.mutable_at() = to_timestamp(time_of(*record));
      line.set_recorded_error(record->error());
      line.set_note(why);
      line.add_unchecked("a run without events, because " + why);
    }
  }

  const runtime::Part& part_;
  OwnTables& tables_;
  Bench bench_;
  const Plan& plan_;
  const casefile::v1::Case& case_;
  std::list<Run> lines_;
  std::map<const Item*, Earlier> earlier_;
  std::vector<Unplaced> unplaced_;
  TimePoint now_{};
};

}  // namespace

Report compare_recorded_runs(const runtime::Part& part, WatchedParticipant& participant, const Plan& plan,
                             const casefile::v1::Case& one) {
  return RunComparison(part, participant, plan, one).report();
}

}  // namespace quadrille::rerun
