#include "replay/cases/footprint.hpp"

#include "contract/participant_traits.hpp"
#include "core/sql_shape.hpp"
#include "core/timestamp.hpp"
#include "core/utf8.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "runtime/records/resource_effects.hpp"

#include <algorithm>
#include <ranges>
#include <set>

namespace quadrille::cases {
namespace {

using casefile::same_moment;
using casefile::v1::Run;
using control::v1::Effect;
using control::v1::StepRecord;
using runtime::balance_change;
using Effects = google::protobuf::RepeatedPtrField<Effect>;

bool is_statement(const Effect& effect) { return effect.function() == "sql" && !effect.argument().empty(); }

bool may_write(const Effect& effect) {
  if (!is_statement(effect)) return false;
  const auto shape = shape_of(effect.argument(0));
  return !shape.only_reads() || shape.calls_function;
}

/// A call, a statement or a timer, which decides when the saga goes on.
bool sets_pace(const Effect& effect) {
  static const std::set<std::string> of_resources{"add", "hold", "release", "settle"};
  return !of_resources.contains(effect.function());
}

bool is_same_request(const Effect& one, const Effect& other) {
  return one.function() == other.function() && std::ranges::equal(one.argument(), other.argument());
}

bool have_same(bool (*is_wanted)(const Effect&), const Effects& one, const Effects& other) {
  return std::ranges::equal(one | std::views::filter(is_wanted), other | std::views::filter(is_wanted),
                            is_same_request);
}

std::string resource_subject(const std::string& participant, const std::string& name) {
  return "the resource " + to_text(name) + " of " + participant;
}

std::string tables_subject(const std::string& participant) { return "the tables of " + participant; }

/// A run of the saga in the recording, in the play, or in both.
struct SagaRun {
  std::string participant;
  const StepRecord* record = nullptr;
  const Run* played = nullptr;
  bool is_dropped = false;
  TimePoint recorded_at{};     ///< the time in the play, if it has no record
  TimePoint::duration took{};  ///< in the recording, up to its commit

  [[nodiscard]] TimePoint at() const { return played != nullptr ? to_time(played->at()) : recorded_at; }
  [[nodiscard]] const std::string& key() const { return played != nullptr ? played->key() : record->key(); }
  [[nodiscard]] const Effects& effects() const { return played != nullptr ? played->effect() : record->effect(); }
  [[nodiscard]] bool commits() const { return (played != nullptr ? played->error() : record->error()).empty(); }

  [[nodiscard]] bool has_recorded(const Effect& effect) const {
    const auto is_same = [&](const Effect& recorded) { return is_same_request(recorded, effect); };
    return record != nullptr && std::ranges::any_of(record->effect(), is_same);
  }
  [[nodiscard]] bool has_other_result() const {
    return played != nullptr && casefile::recorded_result(*played) != casefile::current_result(*played);
  }
  [[nodiscard]] bool has_other_timing() const {
    if (played == nullptr) return is_dropped;
    return record == nullptr || std::chrono::abs(at() - recorded_at) > same_moment ||
           !have_same(sets_pace, record->effect(), played->effect());
  }
};

class FootprintReader {
 public:
  FootprintReader(const SagaRerun& rerun, const contract::Model& model) : rerun_(rerun), model_(model) {
    for (const auto& event : rerun.saga.event()) {
      if (event.saga_id() != rerun.saga.header().saga_id()) continue;
      last_event_at_ = std::max(last_event_at_, event_times_[event.id()] = to_time(event.recorded_at()));
    }
  }

  Footprint read() && {
    auto runs = rerun_.course ? played_runs(*rerun_.course) : recorded_runs();
    std::ranges::stable_sort(runs, {}, &SagaRun::at);
    for (const auto& run : runs) {
      if (contract::only_observes(model_, run.participant)) continue;
      // Before the first difference, the saga has run as recorded, even if the play fires a late timer on time.
      const bool may_differ = std::max(run.at(), run.recorded_at) + run.took >= rerun_.differs_from;
      if (may_differ) footprint_.differs_from = std::min({footprint_.differs_from, run.at(), run.recorded_at});
      if (may_differ && run.has_other_timing()) leave_schedule(run);
      if (!run.is_dropped) add_touches(run);
      if (run.has_other_result()) off_schedule_from_ = std::min(off_schedule_from_, run.at());
      if (run.is_dropped || run.played != nullptr) add_changes(run);
    }
    for (auto& [what, first] : influences_) footprint_.influences.push_back(std::move(first));
    return std::move(footprint_);
  }

 private:
  [[nodiscard]] SagaRun run_of(const StepRecord& record) const {
    SagaRun run{record.participant(), &record};
    run.recorded_at = TimePoint(std::chrono::microseconds(record.time_us()));
    run.took = std::chrono::microseconds(record.duration_us());
    for (const auto& id : record.event_id())
      if (const auto event = event_times_.find(id); event != event_times_.end())
        run.took = std::max(run.took, event->second - run.recorded_at);
    return run;
  }

  /// Without a play, nothing is known of the runs that follow a difference.
  [[nodiscard]] std::vector<SagaRun> recorded_runs() const {
    std::vector<SagaRun> runs;
    for (const auto& record : rerun_.saga.header().step_record()) runs.push_back(run_of(record));
    std::erase_if(runs, [this](const SagaRun& run) { return run.recorded_at > rerun_.differs_from; });
    return runs;
  }

  [[nodiscard]] std::vector<SagaRun> played_runs(const Course& course) const {
    const auto& records = rerun_.saga.header().step_record();
    std::vector<SagaRun> runs;
    std::set<std::string> players;
    std::set<const StepRecord*> repeated;
    for (const auto& [program, report] : course.reports) {
      players.insert(report.participant());
      for (const auto& played : report.run()) {
        const bool repeats_record =
            played.has_step_record() && repeated.insert(&records.at(played.step_record())).second;
        runs.push_back(repeats_record ? run_of(records.at(played.step_record())) : SagaRun{report.participant()});
        runs.back().played = &played;
        if (!repeats_record) runs.back().recorded_at = runs.back().at();
      }
    }
    for (const auto& record : records) {
      if (repeated.contains(&record)) continue;
      // The play shows neither the attempts before a run's last one, nor the skipped steps.
      const bool has_done_something = !record.event_id().empty() || !record.effect().empty();
      const bool is_result = record.error().empty() && !record.step().empty() && has_done_something;
      runs.emplace_back(run_of(record)).is_dropped = is_result && players.contains(record.participant());
    }
    return runs;
  }

  /// The play lets a step take as long as it was recorded. Without its slow call it may take no time at all, and each
  /// new call may delay it.
  void leave_schedule(const SagaRun& run) {
    off_schedule_from_ = std::min(off_schedule_from_, run.at());
    const Effects none;
    const auto& before = run.record != nullptr ? run.record->effect() : none;
    const auto& now = run.is_dropped ? none : run.effects();
    footprint_.changes_pace |= !have_same(sets_pace, before, now);
    footprint_.changes_sql |= !have_same(is_statement, before, now);
    if (run.is_dropped) return;
    lead_ += run.took;
    for (const auto& effect : run.effects())
      if (runtime::is_request(effect) && !run.has_recorded(effect)) lag_ += same_moment;
  }

  [[nodiscard]] Touch timing_of(const SagaRun& run) const {
    Touch touch{.subject = {}, .at = run.at(), .earliest = run.recorded_at, .latest = run.recorded_at + run.took};
    touch.is_off_schedule = off_schedule_from_ <= run.at();
    if (!touch.is_off_schedule) return touch;
    touch.earliest = std::max(off_schedule_from_, run.at() - lead_ - same_moment);
    touch.latest = run.at() + run.took + lag_ + same_moment;
    return touch;
  }

  void add_touch(Touch touch, std::string subject, Use use) {
    touch.subject = std::move(subject);
    touch.use = use;
    footprint_.touches.push_back(std::move(touch));
  }

  void add_touches(const SagaRun& run) {
    auto timing = timing_of(run);
    const bool is_shared = contract::has_shared_aggregate(model_, run.participant);
    if (!run.key().empty())
      add_touch(timing, "an aggregate of " + run.participant + "\n" + run.key(),
                is_shared ? Use::shared_aggregate : Use::own_aggregate);
    // An effect gets its recorded answer, which holds only if nothing has happened between then and now.
    timing.earliest = std::min(timing.earliest, run.recorded_at);
    timing.latest = std::max(timing.latest, run.recorded_at + run.took);
    for (const auto& effect : run.effects()) {
      if (is_statement(effect)) add_statement(run, effect, timing);
      if (runtime::amount_wanted(effect) > 0 || balance_change(effect) != 0) add_resource_use(run, effect, timing);
    }
  }

  void add_statement(const SagaRun& run, const Effect& statement, const Touch& timing) {
    const auto subject = tables_subject(run.participant);
    if (!run.has_recorded(statement)) add_touch(timing, subject, Use::new_statement);
    const bool writes = run.commits() && may_write(statement);
    add_touch(timing, subject, writes ? Use::write : Use::query);
    if (writes) add_influence(run, subject, Use::new_statement);
  }

  void add_resource_use(const SagaRun& run, const Effect& effect, Touch timing) {
    const auto subject = resource_subject(run.participant, effect.argument(0));
    const auto take = effect.number() != 0 ? Use::granted_take : Use::refused_take;
    add_touch(timing, subject, runtime::amount_wanted(effect) > 0 ? take : Use::give);
    if (effect.function() != "hold" || effect.number() == 0) return;
    // No record shows when the runtime frees a hold, which depends on the saga's events.
    timing.latest = std::max(timing.latest, last_event_at_);
    add_touch(timing, subject, Use::give);
    const auto& header = rerun_.saga.header();
    if (header.carried_event().empty() && header.dropped_event().empty()) return;
    const auto at = std::max(run.at(), rerun_.differs_from);
    for (const auto use : {Use::granted_take, Use::refused_take}) add_influence({subject, use, at, at});
  }

  void add_changes(const SagaRun& run) {
    const Effects none;
    const auto& before = run.record != nullptr && run.record->error().empty() ? run.record->effect() : none;
    const auto& now = run.played != nullptr && run.commits() ? run.played->effect() : none;
    // A record from before 0.8.0 does not say what a refusal has undone, so two results are not set off.
    if (run.has_other_result()) {
      add_changes(run, before, none);
      add_changes(run, none, now);
    } else {
      add_changes(run, before, now);
    }
  }

  void add_changes(const SagaRun& run, const Effects& before, const Effects& now) {
    std::map<std::string, std::int64_t> balances;
    for (const auto& [effects, sign] : {std::pair{&before, -1}, {&now, 1}})
      for (const auto& effect : *effects)
        if (balance_change(effect) != 0 && !effect.is_undone())
          balances[effect.argument(0)] += sign * balance_change(effect);
    // A granted take can only be turned by a lower balance, and a refused one by a higher one.
    for (const auto& [name, change] : balances)
      if (change != 0)
        add_influence(run, resource_subject(run.participant, name), change < 0 ? Use::granted_take : Use::refused_take);
    // A statement can also read the table of the balances.
    const bool has_same_balances = std::ranges::all_of(balances, [](const auto& entry) { return entry.second == 0; });
    if (has_same_balances && have_same(may_write, before, now)) return;
    for (const auto use : {Use::query, Use::write}) add_influence(run, tables_subject(run.participant), use);
  }

  void add_influence(const SagaRun& run, const std::string& subject, Use on) {
    add_influence({subject, on, run.at(), std::min(timing_of(run).earliest, run.recorded_at)});
  }

  void add_influence(const Influence& one) {
    auto& first = influences_.try_emplace({one.subject, one.on}, one).first->second;
    first.at = std::min(first.at, one.at);
    first.earliest = std::min(first.earliest, one.earliest);
  }

  const SagaRerun& rerun_;
  const contract::Model& model_;
  std::map<std::string, TimePoint> event_times_;  ///< by id
  TimePoint last_event_at_;
  TimePoint off_schedule_from_ = TimePoint::max();
  TimePoint::duration lead_{};  ///< by how much the real saga may be ahead of the play
  TimePoint::duration lag_{};   ///< and behind it
  std::map<std::pair<std::string, Use>, Influence> influences_;
  Footprint footprint_;
};

}  // namespace

Footprint footprint_of(const SagaRerun& rerun, const contract::Model& model) {
  return FootprintReader(rerun, model).read();
}

}  // namespace quadrille::cases
