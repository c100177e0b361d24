#include "replay/rerun/as_recorded.hpp"

#include "contract/arming.hpp"
#include "core/short_name.hpp"
#include "core/timestamp.hpp"
#include "core/utf8.hpp"
#include "replay/rerun/bench.hpp"
#include "replay/rerun/carried_events.hpp"
#include "replay/rerun/compare.hpp"
#include "replay/rerun/moved_runs.hpp"
#include "replay/rerun/retimed_timer.hpp"
#include "replay/rerun/step_records.hpp"

#include <algorithm>
#include <iterator>
#include <list>
#include <utility>

namespace quadrille::rerun {
namespace {

using casefile::v1::Report;
using casefile::v1::Run;
using control::v1::StepRecord;
using Keep = Bench::Keep;

TimePoint time_of_record(const control::v1::StepRecord& record) {
  return TimePoint(std::chrono::microseconds(record.time_us()));
}

/// The time up to which timers fire. A saga that has lost an event may still wait when its last webhook arrives.
TimePoint end_of_rerun(const Plan& plan, const casefile::v1::Header& header) {
  auto end = plan.end;
  if (header.dropped_event().empty()) return end;
  for (const auto& record : header.step_record()) end = std::max(end, time_of_record(record));
  return end;
}

class AsRecorded {
 public:
  AsRecorded(const runtime::Part& part, WatchedParticipant& participant, const Plan& plan,
             const casefile::v1::Case& one)
      : part_(part),
        tables_(participant.tables()),
        bench_(part, participant),
        plan_(plan),
        case_(one),
        header_(one.header()),
        queue_(plan.items.begin(), plan.items.end()),
        keeps_events_(one.header().keeps_events()),
        carried_(one, report_),
        moved_(plan, carried_) {}

  Report go() {
    for (const auto& item : plan_.items)
      if (item.run && item.run->missing.empty() && plan_.checks_every_attempt)
        for (const auto* record : item.run->failed_attempts)
          if (record->outcome() == StepRecord::NOT_YET) waits_.emplace(record, &*item.run);
    while (!queue_.empty()) {
      repeat_waits();
      bring_forward();
      auto item = std::move(queue_.front());
      queue_.pop_front();
      if (postpone(item) || let_new_run_pass(item)) continue;
      for (const auto& event : item.recorded) ++versions_[event.stream.key];
      now_ = std::max(now_, item.at);
      take(std::move(item));
    }
    for (auto& run : undecided_) give_up(run, plan_.ended);
    for (const auto& [record, why] : plan_.not_repeated) {
      auto& line = lines_.emplace_back();
      line.set_verdict(casefile::v1::NOT_RUN);
      line.set_step(record->step() + record->unobserved_step());
      *line.mutable_at() = to_timestamp(TimePoint(std::chrono::microseconds(record->time_us())));
      line.set_recorded_error(record->error());
      line.set_note(why);
      if (plan_.checks_every_attempt) line.add_unchecked("a run without events, because " + why);
    }
    for (const auto* record : plan_.refused_commands) check_refusal(*record);
    for (auto& line : lines_) *report_.add_run() = std::move(line);
    bench_.describe(report_);
    return std::move(report_);
  }

 private:
  using Line = std::list<Run>::iterator;

  /// A run for which nothing was recorded, and that says something if it is run at the earliest moment.
  struct Undecided {
    PlannedRun run;
    Line line;
    Did did;
  };

  static bool is_recorded_without_events(const Item& item) {
    return item.run && !item.run->is_new && item.run->record != nullptr && item.recorded.empty();
  }

  /// The plan has a timer without events right behind its arming step. A new run may come before the timer is due.
  bool let_new_run_pass(Item& item) {
    if (!is_recorded_without_events(item) || item.run->start != Run::TIMER) return false;
    const auto fired_at = time_of_record(*item.run->record);
    const auto earlier = std::ranges::find_if(
        queue_, [&](const Item& other) { return other.run && other.run->is_new && other.at < fired_at; });
    if (earlier == queue_.end()) return false;
    queue_.insert(std::next(earlier), std::move(item));
    return true;
  }

  /// The plan follows the stream, but two consumers can handle their events in another order. So a run without events
  /// goes before the next events of its aggregate if its step record has the version before them.
  void bring_forward() {
    const auto& next_events = queue_.front().recorded;
    if (next_events.empty()) return;
    const auto& key = next_events.front().stream.key;
    const auto earlier = std::ranges::find_if(queue_, [&](const Item& item) {
      if (!item.run || !is_recorded_without_events(item) || item.run->start != Run::EVENT) return false;
      return item.run->cause.key == key && item.run->record->version() == versions_[key];
    });
    if (earlier != queue_.end()) queue_.splice(queue_.begin(), queue_, earlier);
  }

  /// Moves a run without events behind the next events, until its aggregate has the version in its step record.
  bool postpone(Item& item) {
    if (!is_recorded_without_events(item)) return false;
    const auto version = versions_[item.run->cause.key];
    if (version == item.run->record->version()) return false;
    const auto next = std::ranges::find_if(queue_, [](const Item& other) { return !other.recorded.empty(); });
    if (version > item.run->record->version() || next == queue_.end()) {
      item.run->record = nullptr;  // the case lacks the state that the step saw
      return false;
    }
    queue_.insert(std::next(next), std::move(item));
    return true;
  }

  void take(Item item) {
    if (!item.run) {
      tell_not_run(item);
      return append(std::move(item.recorded), item.at);
    }
    auto& run = *item.run;
    if (run.skipped != nullptr) {
      if (!carried_.is_dropped(run.skipped->superseded_by())) return;
      run.is_new = true;  // the cancellation for which it was skipped no longer happens
    }
    if (carried_.is_dropped(run.cause.id))
      return run.start == Run::COMMAND ? take_command_anyway(std::move(item)) : drop_unless_moved(item);
    const auto* origin = moved_.origin_of(run);
    if (origin != nullptr) {
      run.record = origin->run->record;
      run.record_index = origin->run->record_index;
      run.recorded_error = origin->run->recorded_error;
    }
    const auto expected = origin != nullptr ? origin->recorded : item.recorded;
    run_and_compare(std::move(item), expected);
  }

  /// A command or webhook came from outside, so it arrives although the event that it continued is gone.
  void take_command_anyway(Item item) {
    auto& run = *item.run;
    if (run.missing.empty()) {
      const auto cause = bench_.awaited_cause(run);
      if (!cause) return drop(item, "the saga no longer waits for this command");
      run.cause = *cause;
    }
    has_diverged_ = true;
    run.is_new = true;
    const auto expected = std::exchange(item.recorded, {});  // they are gone with their cause
    run_and_compare(std::move(item), expected);
  }

  /// A refusal depends only on the aggregate's events. If a fix lets an order wait longer, its late cancellation may
  /// now be in time, and the recording lacks the content with which its step would run.
  void check_refusal(const StepRecord& record) {
    const auto* step = part_.declared().find_step(record.skipped().step());
    if (step == nullptr || !has_diverged_) return;
    const auto stream = part_.stream_of(record.key());
    const auto is_unseen = [&](const Event& event) {
      return event.stream != stream || event.recorded_at > time_of_record(record);
    };
    std::vector<Event> recorded;
    for (const auto& item : plan_.items)
      std::ranges::remove_copy_if(item.recorded, std::back_inserter(recorded), is_unseen);
    std::vector<Event> now;
    std::ranges::remove_copy_if(appended_events_, std::back_inserter(now), is_unseen);
    if (std::ranges::equal(recorded, now, {}, &Event::type, &Event::type)) return;
    if (!bench_.may_take_command(part_.step(step->name), record.key(), std::move(now))) return;

    auto& line = lines_.emplace_back();
    line.set_verdict(casefile::v1::NOT_RECORDED);
    line.set_step(step->name);
    line.set_key(record.key());
    line.set_start(Run::COMMAND);
    line.set_cause_type(step->input);
    *line.mutable_at() = to_timestamp(time_of_record(record));
    line.set_stopped(true);
    line.add_asked("the content of a command that came too late, and may now be in time");
  }

  void drop_unless_moved(const Item& item) {
    if (moved_.is_replaced(*item.run))
      has_diverged_ = true;
    else
      drop(item, "its trigger no longer happens");
  }

  [[nodiscard]] TimePoint time_of(const Item& item) const {
    const auto& run = *item.run;
    if (!item.recorded.empty()) return run.at;
    return run.record == nullptr || run.is_new ? now_ : time_of_record(*run.record);
  }

  /// `expected` are the item's recorded events, or those of the recorded run whose place it takes.
  void run_and_compare(Item item, const std::vector<Event>& expected) {
    auto& run = *item.run;
    decide_what_was_before(run);
    const auto unchecked = repeat_failed_attempts(run, item);
    const auto line = begin_line(run, expected);
    for (const auto& text : unchecked) line->add_unchecked(text);
    if (!run.missing.empty()) {
      line->set_verdict(casefile::v1::NOT_RECORDED);
      line->set_stopped(true);
      line->add_asked(run.missing);
      return append(std::move(item.recorded), item.at);
    }
    const bool has_outcome = run.record != nullptr || run.is_new || !run.recorded_error.empty();
    if (item.recorded.empty() && !has_outcome) return take_silent(std::move(run), line);
    const auto at = time_of(item);
    const auto did =
        attempt(run, expected, at, keeps_events_ && item.recorded.empty() ? Keep::if_silent : Keep::always);
    const bool may_wait = run.is_new && run.start == Run::EVENT;
    if (may_wait && did.later && waited_.insert(run.cause.id + line->step()).second) {
      lines_.erase(line);  // it may wait for another event
      return queue_.push_back(std::move(item));
    }
    *line->mutable_at() = to_timestamp(at);
    end_line(line, expected, did);
    if (line->verdict() != casefile::v1::SAME && !run.unknown_fields.empty()) {
      line->set_verdict(casefile::v1::NOT_RECORDED);
      line->add_asked("the field " + *run.unknown_fields.begin() + " of its command");
    }
    // A run that has moved returns new events, even if they have the recorded content.
    const bool has_moved = run.is_new && !expected.empty() && line->verdict() == casefile::v1::SAME;
    const bool has_other_result = has_moved || line->verdict() == casefile::v1::DIFFERENT;
    const bool changes = !keeps_events_ && did.error.empty() && has_other_result;
    has_diverged_ |= changes;
    auto events = item.recorded;
    // A step that kept failing would have succeeded at its first attempt.
    const auto decided_at = run.start == Run::TIMER ? std::max(now_, at) : now_;
    if (changes) events = carried_.replace(part_, events, did.said, decided_at + std::chrono::microseconds(1));
    if (!events.empty()) expect_timers(run, events, did);
    forget_changed_timers(did, events, changes);
    for (const auto& change : did.timer_changes) forget_overdue_timer(change.step, change.key);
    append(std::move(events), item.at);
    if (!run.skipped_attempt || changes) return;
    run.record_index = *std::exchange(run.skipped_attempt, std::nullopt);
    run.record = &header_.step_record(run.record_index);
    run.recorded_error.clear();
    queue_.push_front(std::move(item));
  }

  /// Repeats the attempts that waited in the current state, and forgets those that still do.
  void repeat_waits() {
    std::erase_if(waits_, [&](const auto& wait) {
      const auto [record, run] = wait;
      return record->version() == versions_[run->cause.key] && !repeat_attempt(*run, record).error.empty();
    });
  }

  Did repeat_attempt(PlannedRun run, const control::v1::StepRecord* record) {
    run.record = record;
    undo_later_edits(part_, case_, run);
    return attempt(run, {}, now_, Keep::never);
  }

  /// An attempt whose response is now judged differently takes the place of the last one. Any other may have failed
  /// for a cause outside of its record, such as its commit, so another result is only returned as not checked.
  std::set<std::string> repeat_failed_attempts(PlannedRun& run, const Item& item) {
    std::set<std::string> unchecked;
    for (const auto* record : run.failed_attempts) {
      if (waits_.contains(record))
        unchecked.insert("an earlier attempt, which has waited for another event, and now does not");
      const bool is_due = record->outcome() == StepRecord::FAILED ||
                          (record->outcome() == StepRecord::ERROR_REDACTED && plan_.checks_every_attempt);
      if (!run.missing.empty() || run.record == nullptr || !is_due) continue;
      const auto did = repeat_attempt(run, record);
      if (std::ranges::any_of(record->effect(), &control::v1::Effect::redacted_result) && did.watch.unanswerable &&
          plan_.checks_every_attempt)
        unchecked.insert("a failed attempt, whose results are redacted; an export needs --with-personal-data");
      if (!did.watch.judged_differently.empty() && !keeps_events_) {
        const auto& all = header_.step_record();
        run.record = record;
        run.record_index =
            static_cast<int>(std::find(all.pointer_begin(), all.pointer_end(), record) - all.pointer_begin());
        run.recorded_error = record->error();
        break;
      }
      if (did.error.empty() && run.recorded_error.empty() &&
          !std::ranges::equal(did.said, today(part_, item.recorded), {}, &Event::type, &Event::type))
        unchecked.insert("a failed attempt, which now returns other events than the last attempt has recorded");
    }
    return unchecked;
  }

  Did attempt(const PlannedRun& run, const std::vector<Event>& recorded, TimePoint at, Keep keep) {
    auto watch = watch_for(part_, plan_, run, recorded);
    if (keep == Keep::never) watch.run.clear();  // a debugger stops at the attempt that is reported
    watch.has_diverged = has_diverged_;
    watch.makes_up_answers = header_.for_test() && !keeps_events_;
    const auto changed = tables_.changed_tables();
    auto did = bench_.run(run, std::move(watch), at, keep);
    const bool is_silent = did.error.empty() && did.said.empty();
    if (keep == Keep::never || (keep == Keep::if_silent && !is_silent)) tables_.changed_tables() = changed;
    return did;
  }

  void append(std::vector<Event> events, TimePoint at) {
    if (events.empty()) return;
    for (auto& event : events) event.version = ++appended_[event.stream];
    appended_events_.insert(appended_events_.end(), events.begin(), events.end());
    bench_.append(events, at);
    look_again(events.back());
  }

  void drop(const Item& item, const std::string& why) {
    const auto& run = *item.run;
    if (item.recorded.empty() && run.recorded_error.empty() && (run.record == nullptr || run.record->effect().empty()))
      return;
    has_diverged_ = true;
    auto& line = *begin_line(run, item.recorded);
    line.set_verdict(casefile::v1::DIFFERENT);
    line.set_dropped(true);
    line.set_note(why);
    if (run.record == nullptr) return;
    tables_.note_changed(*run.record);
    const EffectComparison lost(*run.record);
    for (auto& text : lost.differences(true)) line.add_difference(std::move(text));
    line.set_retimed_timer(retimed_timer(plan_, lost, {armed_timers_}));
  }

  void tell_not_run(const Item& item) {
    auto& line = lines_.emplace_back();
    line.set_verdict(casefile::v1::NOT_RUN);
    line.set_other_saga(item.recorded.front().saga_id != plan_.saga_id);
    line.set_key(item.recorded.front().stream.key);
    *line.mutable_at() = to_timestamp(item.at);
    line.set_note("the case does not contain its trigger; used as recorded");
    for (const auto& event : item.recorded) *line.add_recorded() = to_said(part_, event);
  }

  void take_silent(PlannedRun run, Line line) {
    if (run.start == Run::TIMER && !has_diverged_ && header_.step_record_size() > 0 &&
        run.heard.contract == part_.fingerprint())
      overdue_timers_.push_back(line);
    auto did = attempt(run, {}, now_, Keep::if_silent);
    *line->mutable_at() = to_timestamp(now_);
    if (run.pending) {
      end_line(line, {}, did);
      line->clear_unchecked();
      return line->set_verdict(casefile::v1::IN_FLIGHT);
    }
    if (did.error.empty() && did.said.empty()) return end_line(line, {}, did);
    undecided_.push_back({std::move(run), line, std::move(did)});
  }

  /// The record does not say when a step ran that recorded nothing. It may have been later than at once: after this.
  void look_again(const Event& newest) {
    std::erase_if(undecided_, [&](const Undecided& undecided) {
      const auto did = attempt(undecided.run, {}, now_, Keep::if_silent);
      if (!did.error.empty() || !did.said.empty()) return false;
      end_line(undecided.line, {}, did);
      *undecided.line->mutable_at() = to_timestamp(now_);
      lines_.splice(lines_.end(), lines_, undecided.line);
      undecided.line->set_note("no outcome or run time was recorded: identical if it ran after " +
                               short_name(newest.type) + " " + newest.stream.text() + "@" +
                               std::to_string(newest.version));
      return true;
    });
  }

  /// The gate hands over the versions of a stream in their order: what is older has been decided by now.
  void decide_what_was_before(const PlannedRun& run) {
    if (run.start != Run::EVENT) return;
    std::erase_if(undecided_, [&](const Undecided& undecided) {
      if (undecided.run.start != Run::EVENT || undecided.run.heard.stream != run.heard.stream ||
          undecided.run.heard.version >= run.heard.version)
        return false;
      give_up(undecided, true);
      return true;
    });
  }

  void give_up(const Undecided& undecided, bool was_handled) {
    end_line(undecided.line, {}, undecided.did);
    if (!was_handled) undecided.line->set_verdict(casefile::v1::IN_FLIGHT);
  }

  Line begin_line(const PlannedRun& run, const std::vector<Event>& recorded) {
    auto& line = lines_.emplace_back();
    line.set_step(run.name());
    line.set_key(run.cause.key);
    line.set_start(run.start);
    line.set_cause_id(run.start == Run::COMMAND ? "" : run.heard.id);
    line.set_cause_type(run.start == Run::COMMAND ? run.step->declared->input : run.heard.type);
    *line.mutable_at() = to_timestamp(run.at);
    line.set_recorded_error(run.recorded_error);
    line.set_note(run.note);
    if (run.record != nullptr) {
      line.set_step_record(run.record_index);
      for (const auto& effect : run.record->effect())
        if (tables_.is_unlike(&effect)) line.add_unlike_scratch(to_text(effect.argument(0)));
    }
    if (run.start == Run::EVENT) *line.mutable_trigger() = to_said(part_, run.heard);
    if (run.start == Run::COMMAND && run.trigger) *line.mutable_trigger() = to_said(*run.trigger);
    for (const auto& event : recorded) *line.add_recorded() = to_said(part_, event);
    return std::prev(lines_.end());
  }

  void end_line(Line at, const std::vector<Event>& recorded, const Did& did) {
    auto& line = *at;
    line.set_error(did.error);
    if (did.error.empty())
      line.clear_error_is_temporary();
    else
      line.set_error_is_temporary(did.later);
    for (const auto& event : did.said) *line.add_said() = to_said(part_, event);
    line.mutable_wanted()->Assign(did.watch.wanted.begin(), did.watch.wanted.end());
    if (did.error.empty())
      for (auto& text : difference(part_, recorded, did.said)) line.add_difference(std::move(text));
    describe_effects(did.watch, line);
    armed_timers_.insert(did.armed_timers.begin(), did.armed_timers.end());
    if (did.watch.compares_effects)
      line.set_retimed_timer(retimed_timer(plan_, did.watch.effects, {armed_timers_, did.armed_timers}));
    else
      line.add_unchecked("holds, timers, SQL and outside calls, because the recording has no step record");
    line.set_verdict(verdict_of(did, line));
  }

  /// A timer that was moved or cancelled did not run at the time for which it was armed.
  /// `events` are those of this run, which are not appended yet.
  void forget_changed_timers(const Did& did, const std::vector<Event>& events, bool is_changed_run) {
    for (const auto& change : did.timer_changes)
      std::erase_if(queue_, [&](const Item& item) {
        if (!item.run || item.run->start != Run::TIMER || item.run->step->declared->name != change.step ||
            item.run->cause.key != change.key)
          return false;
        if (item.run->record == nullptr && item.recorded.empty()) return true;
        const bool is_armed =
            std::ranges::count(appended_events_, item.run->heard.id, &Event::id) > 0 ||
            (std::ranges::count(events, item.run->heard.id, &Event::id) > 0 && !did.armed_timers.contains(change.step));
        if (!is_changed_run || change.due_at || !is_armed ||
            item.run->cause.traceparent.find(change.item) == std::string::npos)
          return false;
        for (const auto& event : item.recorded) ++versions_[event.stream.key];
        carried_.replace(part_, item.recorded, {}, now_);
        drop(item, "its timer is now cancelled");
        return true;
      });
  }

  /// A timer that is due waits for earlier messages, and one of those may cancel it.
  void forget_overdue_timer(const std::string& step, const std::string& key) {
    std::erase_if(overdue_timers_, [&](Line line) {
      if (line->step() != step || line->key() != key) return false;
      std::erase_if(undecided_, [&](const Undecided& undecided) { return undecided.line == line; });
      lines_.erase(line);
      return true;
    });
  }

  /// Timers that a step armed and that recorded nothing leave no trace. Those whose time has come within the record are
  /// run at their time.
  void expect_timers(const PlannedRun& run, const std::vector<Event>& recorded, const Did& did) {
    const auto& armed_by = recorded.back();
    for (const auto& timer : run.step->timers) {
      const auto named = contract::named_arming_event(part_.declared(), *part_.step(timer.step).declared);
      if (!named.empty() && std::ranges::count(recorded, named, &Event::type) == 0) continue;
      const auto chosen = did.watch.chosen.find(timer.step);
      if (run.step->arms_what_it_chooses && chosen == did.watch.chosen.end()) continue;
      const bool has_said = std::ranges::any_of(queue_, [&](const Item& item) {
        return item.run && item.run->start == Run::TIMER && item.run->step->declared->name == timer.step &&
               std::ranges::find(recorded, item.run->heard.id, &Event::id) != recorded.end();
      });
      const auto due = armed_by.recorded_at + (chosen == did.watch.chosen.end() ? timer.after : chosen->second);
      if (has_said || due > end_) continue;
      auto silent = timer_run(part_.step(timer.step), armed_by);
      silent.at = due;
      silent.is_new = due > plan_.end;
      const auto place = std::ranges::find_if(queue_, [&](const Item& item) { return item.at > due; });
      queue_.insert(place, Item{std::move(silent), {}, due});
    }
  }

  const runtime::Part& part_;
  OwnTables& tables_;
  Bench bench_;
  const Plan& plan_;
  const casefile::v1::Case& case_;
  const casefile::v1::Header& header_;
  const TimePoint end_ = end_of_rerun(plan_, header_);
  std::list<Item> queue_;
  std::list<Run> lines_;
  std::map<std::string, std::uint64_t> versions_;  ///< number of recorded events so far, by key
  std::map<StreamName, std::uint64_t> appended_;
  std::vector<Event> appended_events_;
  std::set<std::string> waited_;
  std::set<std::string> armed_timers_;  ///< by step
  /// The earlier attempts that threw NotYet.
  std::map<const control::v1::StepRecord*, const PlannedRun*> waits_;
  std::vector<Undecided> undecided_;
  std::vector<Line> overdue_timers_;  ///< due under the recorded contract too, but without a step record
  TimePoint now_{};
  const bool keeps_events_;
  bool has_diverged_ = false;
  Report report_;
  CarriedEvents carried_;
  const MovedRuns moved_;
};

}  // namespace

Report run_as_recorded(const runtime::Part& part, WatchedParticipant& participant, const Plan& plan,
                       const casefile::v1::Case& one) {
  return AsRecorded(part, participant, plan, one).go();
}

}  // namespace quadrille::rerun
