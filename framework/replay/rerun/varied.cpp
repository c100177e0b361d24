#include "replay/rerun/varied.hpp"

#include "core/envelope.hpp"
#include "core/random.hpp"
#include "core/short_name.hpp"
#include "core/subject.hpp"
#include "core/timestamp.hpp"
#include "core/uuid.hpp"
#include "history/supervision.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/rerun/compare.hpp"
#include "replay/rerun/event_identities.hpp"
#include "replay/rerun/play_doubts.hpp"
#include "replay/rerun/recorded_outcome.hpp"
#include "replay/rerun/run_line.hpp"
#include "replay/rerun/variation.hpp"
#include "runtime/records/effect_step.hpp"
#include "runtime/runner/step_runner.hpp"
#include "testing/world.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <list>
#include <map>
#include <set>
#include <sstream>

namespace quadrille::rerun {
namespace {

using casefile::v1::Report;
using casefile::v1::Run;
using Outcome = WatchedParticipant::Outcome;

/// Timers that arm themselves and compensations that fail go on for ever.
constexpr int most_moments = 1'000;
/// So does an orchestrator that gets no reply.
constexpr int most_repetitions = 12;

/// Plays the clients and the other participants of a case, and reports what the runtime lets the steps do.
class Varied {
 public:
  Varied(testing::Role& role, WatchedParticipant& participant, const Plan& plan, const casefile::v1::Case& one)
      : role_(role),
        part_(role.part),
        participant_(participant),
        plan_(plan),
        variation_(one.header().variation()),
        events_(varied_events(one)),
        inputs_(inputs_of(part_, plan, one, events_)),
        world_(variation_settings(plan, inputs_)),
        identities_(part_, plan) {
    world_.add(role);
    bench_.emplace(part_, participant, plan.past, &store());
    for (const auto& [stream, past] : plan.past) {
      stored_versions_[stream] = past.events.size();
      read_.position += past.events.size();
    }
    for (const auto& input : inputs_)
      if (const auto* delivery = std::get_if<Delivery>(&input.what))
        delivered_versions_[delivery->event->stream].insert(delivery->event->version);
    participant.around([this](int index, Step& step, const auto& run) { return call_step(index, step, run); });
    role.witness.on_run([this](const testing::StepRun& run) { calls_.back().emits = !run.said.empty(); });
  }
  Varied(const Varied&) = delete;
  ~Varied() {
    participant_.around({});
    role_.witness.on_run({});
  }

  VariedRun go() {
    add_doubt(early_timer(part_, plan_));
    for (const auto& input : append_the_past()) {
      run_until(input.at);
      waiting_.push_back(&input);
      settle();
    }
    run_to_the_end();
    report_pending();
    report_unanswered_waits();
    for (auto& line : lines_) *report_.add_run() = std::move(line);
    bench_->describe(report_);
    return {std::move(report_), has_given_up_};
  }

 private:
  /// A call of a step by the runtime. Its transaction may not be committed yet.
  struct Call {
    const Item* item = nullptr;  ///< null if the case has no such run
    PlannedRun run;
    std::string id;  ///< the same for all attempts of a run
    Did did;
    bool is_not_yet = false;
    bool emits = false;
  };
  /// A run whose attempts have all failed so far.
  struct Failing {
    std::list<Run>::iterator line;  ///< of the latest attempt
    std::string first_error;        ///< empty if the runtime has rolled the attempt back
    bool is_not_yet = false;
    std::size_t attempts = 0;
  };

  memory::MemoryStore& store() { return world_.actors().front()->store; }
  TimePoint now() { return world_.clock().now(); }

  void add_doubt(const std::string& doubt) {
    if (!doubt.empty() && std::ranges::count(report_.doubt(), doubt) == 0) report_.add_doubt(doubt);
  }

  /// Appends the events of other sagas that precede all other inputs, in one transaction. Returns those inputs.
  std::span<const Input> append_the_past() {
    std::vector<Event> past;
    for (const auto& input : inputs_) {
      const auto* other = std::get_if<OtherSagasEvent>(&input.what);
      if (other == nullptr) break;
      past.emplace_back(*other->event).version = ++stored_versions_[other->event->stream];
    }
    bench_->append(past, now());
    static_cast<void>(new_events());
    return std::span(inputs_).subspan(past.size());
  }

  bool next_moment(TimePoint until) {
    const auto next = world_.next_moment().value_or(TimePoint::max());
    if (next > until) return false;
    world_.clock().set(next);
    settle();
    return true;
  }

  void run_until(TimePoint until) {
    while (next_moment(until)) {
    }
    world_.clock().set(until);
    settle();
  }

  void run_to_the_end() {
    if (variation_.pace().has_horizon()) return run_until(to_time(variation_.pace().horizon()));
    run_until(plan_.end);
    const auto end = now() + horizon;
    for (int moments = 0; variation_.through_gate() && moments < most_moments; ++moments)
      if (repetitions_ >= most_repetitions || !next_moment(end)) break;
  }

  /// Hands over the inputs that are due, as far as they can arrive yet.
  void settle() {
    for (bool has_taken = true; has_taken;) {
      world_.settle();
      report_calls();
      has_taken = false;
      for (auto input = waiting_.begin(); !has_taken && input != waiting_.end();) {
        has_taken = std::visit([this](const auto& what) { return take(what); }, (*input)->what);
        input = has_taken ? waiting_.erase(input) : std::next(input);
      }
    }
  }

  bool take(const OtherSagasEvent& other) {
    append(*other.event);
    return true;
  }

  bool take(const UnknownCommand& command) {
    const auto stream = part_.stream_of(command.record->key());
    const auto transaction = store().begin();
    auto events = transaction->events().load(std::span(&stream, 1))[stream];
    add_doubt(unknown_command(part_, plan_, command, *transaction, std::move(events)));
    return true;
  }

  /// False while the command is early, so that its sender repeats it.
  bool take(const SentCommand& command) {
    if (ended_commands_.contains(command.idempotency_key)) return true;
    if (!command.run.missing.empty()) {
      keep_recorded_events(command);
      return true;
    }
    const runtime::MessagePtr sent(command.run.trigger->New());
    sent->CopyFrom(*command.run.trigger);
    if (command.item != nullptr) correlate(part_, *command.run.step, *store().begin(), command.run.cause.key, *sent);
    command_ = &command;
    const auto answer = world_.instances().front()->loops->commands().run(
        *command.run.step, *sent,
        {.idempotency_key = command.idempotency_key,
         .trace_context = command.run.cause.traceparent,
         .saga_id = plan_.saga_id});
    command_ = nullptr;
    if (answer.status == 404) return false;
    const bool has_thrown = !calls_.empty() && !calls_.back().did.error.empty();
    if (!has_thrown) ended_commands_.insert(command.idempotency_key);
    if (answer.status > 409 && !has_thrown) report_refusal(command, answer);
    report_calls();
    return true;
  }

  void keep_recorded_events(const SentCommand& command) {
    ended_commands_.insert(command.idempotency_key);
    auto& line = add_line(command.run, command.item);
    stop_line(command.run.missing, line);
    if (!variation_.compares()) line.set_verdict(casefile::v1::VARIED);
    for (const auto& event : command.item->recorded) append(event);
    add_events(new_events(), line);
  }

  void report_refusal(const SentCommand& command, const http::Response& answer) {
    calls_.clear();
    // The comparison shows a command that has become too late as a run that no longer happens.
    if (answer.status == 410 && (variation_.compares() || command.item == nullptr)) return;
    const auto detail = nlohmann::json::parse(answer.body).value("detail", "");
    set_error("the command is refused: " + detail, add_line(command.run, command.item));
  }

  /// Versions are renumbered, so that an event which the variation leaves out holds back no other. Without the gate,
  /// each delivery is a new event and the next one of its stream.
  bool take(const Delivery& delivery) {
    auto event = *delivery.event;
    if (variation_.through_gate() && !has_cause(event)) return false;
    const auto& versions = delivered_versions_[event.stream];
    const auto position = std::distance(versions.begin(), versions.upper_bound(event.version));
    event.version = variation_.through_gate() ? static_cast<std::uint64_t>(position) : ++versions_[event.stream];
    event.id = identities_.engine_id_of(event.id);
    const bool again = published_.contains(event.id);
    if (again && !variation_.through_gate()) event.id = new_uuid();
    if (published_.emplace(event.id, delivery.event).second) publication_order_.push_back(event.id);
    if (unreadable_run(*delivery.event) != nullptr) return true;
    // The recording may have more partitions, so only the context and the aggregate of its subject are kept.
    std::istringstream subject(event.subject);
    std::array<std::string, 4> tokens{"", "", event.source, event.stream.category};
    for (auto& token : tokens) std::getline(subject, token, '.');
    const auto& context = tokens[2];
    event.subject = event_subject(event.stream.key, context, tokens[3], short_name(event.type));
    const auto message = to_message(event);
    static_cast<void>(world_.broker().publish(std::span(&message, 1)));
    if (again && variation_.through_gate() && std::ranges::count(part_.declared().hears, context) > 0)
      world_.broker().repeat_all(consumer_name(part_.name(), context, lane_of(event.stream.key)));
    return true;
  }

  /// What followed from an event of the participant comes only after it has recorded that event again.
  [[nodiscard]] bool has_cause(const Event& event) const {
    std::set<std::string> seen;  // broken data may cause itself
    for (auto at = events_.find(event.id); at != events_.end() && seen.insert(at->first).second;
         at = events_.find(at->second.causation_id)) {
      const auto& cause = at->second;
      if (is_own(part_, cause) && !history::is_supervision(cause)) return identities_.has_happened(cause.id);
    }
    return true;
  }

  /// The recorded run of this trigger, if the case lacks what that needs.
  [[nodiscard]] const Item* unreadable_run(const Event& trigger) const {
    const auto found = std::ranges::find_if(plan_.items, [&](const Item& item) {
      return item.run && !item.run->missing.empty() && item.run->start == Run::EVENT && item.run->heard.id == trigger.id;
    });
    return found == plan_.items.end() ? nullptr : &*found;
  }

  void append(Event event) {
    event.version = ++stored_versions_[event.stream];
    bench_->append({event}, now());
    if (event.saga_id != plan_.saga_id) static_cast<void>(new_events());
  }

  /// The run that the engine begins, with the record of the recorded one that it stands for.
  void identify(const runtime::PlannedStep& step, const runtime::Cause& cause, Call& call) {
    auto& run = call.run;
    if (command_ != nullptr) {
      run = command_->run;
      call.item = command_->item;
      call.id = command_->idempotency_key;
      run.cause = cause;
      answered_waits_.insert(identities_.name_of(cause.id));
      return;
    }
    const auto trigger = published_.find(cause.id);
    const bool is_timer = step.declared->start == contract::Start::timer || cause.withdraws;
    run.step = &step;
    run.start = is_timer ? Run::TIMER : Run::EVENT;
    run.cause = cause;
    run.cause.id = trigger != published_.end() ? trigger->second->id : identities_.name_of(cause.id);
    if (trigger != published_.end())
      run.heard = *trigger->second;
    else if (const auto armed_by = own_events_.find(run.cause.id); armed_by != own_events_.end())
      run.heard = armed_by->second;
    call.id = run.name() + "\n" + cause.key + "\n" + cause.id;
    call.item = recorded_counterpart(plan_, run, done_);
    const auto* recorded = call.item != nullptr && call.item->run ? &*call.item->run : nullptr;
    run.is_new = recorded == nullptr || recorded->skipped != nullptr || recorded->pending;
    if (recorded == nullptr) return;
    run.record = recorded->record;
    run.failed_attempts = recorded->failed_attempts;
    run.recorded_error = recorded->recorded_error;
  }

  Outcome call_step(int index, Step& step,
                    const std::function<Outcome()>& run_code) {
    auto& call = calls_.emplace_back();
    const auto& context = static_cast<runtime::StepRunner&>(runtime_of(step).step_runner()).context();
    identify(part_.step(part_.participant().contract().method(index)->name()), context.cause, call);
    auto& run = call.run;
    run.at = now();
    const auto failing = failing_.find(call.id);
    const auto* last_record = run.record;
    if (last_record != nullptr) {
      run.record = record_of_attempt(run, failing == failing_.end() ? 0 : failing->second.attempts);
      run.record_index = plan_.record_indexes.at(run.record);
      run.recorded_error = run.record->error();
    }
    note_other_order(plan_, call.item, done_, participant_.tables());
    auto& watch = call.did.watch = watch_for(part_, plan_, run, recorded_events(call.item));
    watch.has_diverged = true;
    // An orchestrator measures its timeouts across its runs, so they all need one clock.
    const bool tries_other_timing = variation_.pace().has_uniform_from() || variation_.pace().is_slow();
    if (!part_.orchestrates() && !tries_other_timing) watch.time_offset = time_offset(run, now(), largest_offset_);
    auto outcome = run_watched(call, run_code);
    done_.insert(call.item);
    if (!variation_.set().empty()) set_fields(call, *outcome);
    return outcome;
  }

  /// If the recording cannot answer the step, its recorded outcome stands in.
  Outcome run_watched(Call& call, const std::function<Outcome()>& run_code) {
    auto& watch = call.did.watch;
    participant_.watch(watch);
    try {
      auto outcome = run_code();
      participant_.end_run(true);
      return outcome;
    } catch (const std::exception& error) {
      participant_.end_run(false);
      if (watch.unanswerable && watch.recorded) {
        Outcome outcome(watch.recorded->New());
        outcome->CopyFrom(*watch.recorded);
        return outcome;
      }
      const auto* known = dynamic_cast<const Error*>(&error);
      call.did.error = error.what();
      call.did.later = known == nullptr || known->disposition() == Disposition::retry;
      call.is_not_yet = dynamic_cast<const NotYet*>(&error) != nullptr;
      throw;
    }
  }

  /// A command that was rebuilt from its events lacks values. Only their recorded result shows that those do not count.
  void doubt_rebuilt_command(const Call& call) {
    if (call.run.unknown_fields.empty() || difference(part_, recorded_events(call.item), call.did.said).empty()) return;
    add_doubt(call.run.name() + " needs the field " + *call.run.unknown_fields.begin() + " of its command");
  }

  void set_fields(const Call& call, google::protobuf::Message& outcome) const {
    change_fields(variation_, recorded_events(call.item), events_in(part_, *call.run.step, outcome));
  }

  static const std::vector<Event>& recorded_events(const Item* item) {
    static const std::vector<Event> none;
    return item != nullptr ? item->recorded : none;
  }

  /// The saga's events since the last call of this function, under their names.
  std::list<Event> new_events() {
    std::list<Event> events;
    for (auto& [position, event] : store().begin()->events().read_all(read_, std::numeric_limits<std::size_t>::max())) {
      read_ = position;
      stored_versions_[event.stream] = event.version;
      if (history::is_supervision(event) || event.saga_id != plan_.saga_id) continue;
      identities_.add(event);
      const auto cause = published_.find(event.causation_id);
      event.id = identities_.name_of(event.id);
      event.causation_id = cause != published_.end() ? cause->second->id : identities_.name_of(event.causation_id);
      event.traceparent = casefile::scope_only(event.traceparent);
      own_events_[event.id] = event;
      events.push_back(std::move(event));
    }
    return events;
  }

  /// Moves the events that the call has committed out of `events`.
  std::vector<Event> take_events(const Call& call, std::list<Event>& events) const {
    const auto types = call.run.step->declared->emits();
    std::vector<Event> own;
    for (auto event = events.begin(); call.emits && call.did.error.empty() && event != events.end();) {
      const bool is_of_step = part_.orchestrates() || std::ranges::count(types, event->type) > 0;
      const bool is_of_run = event->stream.key == call.run.cause.key &&
                             (own.empty() || event->causation_id == own.front().causation_id);
      if (is_of_step && is_of_run) own.push_back(*event);
      event = is_of_step && is_of_run ? events.erase(event) : std::next(event);
    }
    return own;
  }

  /// The engine's steps take no time, and its timers are never late. So the next steps would run ever earlier.
  TimePoint::duration time_until_commit(const Call& call) const {
    const auto& effects = call.did.watch.effects;
    if (variation_.pace().is_slow()) return recorded_duration(call) + effects.new_requests() * same_moment;
    const bool may_be_quick = variation_.pace().has_uniform_from() && effects.omits_requests();
    return may_be_quick ? TimePoint::duration() : recorded_duration(call);
  }

  static TimePoint::duration recorded_duration(const Call& call) {
    const auto& recorded = recorded_events(call.item);
    if (recorded.empty() || call.run.record == nullptr || !call.run.record->error().empty()) return {};
    const auto lateness = call.run.start == Run::TIMER ? call.did.watch.time_offset : TimePoint::duration();
    return lateness + (recorded.front().recorded_at - time_of(*call.run.record));
  }

  void report_calls() {
    if (calls_.empty()) return;
    auto events = new_events();
    for (auto& call : std::exchange(calls_, {})) {
      call.did.said = take_events(call, events);
      for (auto& event : call.did.said) event.recorded_at += time_until_commit(call);
      bench_->note_key(call.run.cause.key);
      doubt_rebuilt_command(call);
      const bool is_rolled_back = call.emits && call.did.said.empty();
      if (!call.did.error.empty() || is_rolled_back)
        report_failure(call);
      else
        report_result(call);
    }
  }

  /// All failed attempts of a run share one line, which has the time of the first.
  void report_failure(Call& call) {
    const auto [entry, is_first] = failing_.try_emplace(call.id, Failing{{}, call.did.error, call.is_not_yet});
    auto& failing = entry->second;
    ++failing.attempts;
    done_.erase(call.item);
    if (call.did.error.empty()) call.did.error = "the runtime has refused its result";
    if (!is_first) call.run.at = to_time(failing.line->at());
    if (is_first) failing.line = lines_.emplace(lines_.end());
    *failing.line = line_of(call);
    if (call.run.start == Run::EVENT && !call.did.watch.unanswerable) failing.line->clear_note();
  }

  void report_result(Call& call) {
    std::vector<std::string> types;
    for (const auto& event : call.did.said) types.push_back(event.type);
    auto& watch = call.did.watch;
    if (!types.empty() && !watch.unanswerable)
      for (const auto& timer : runtime::timer_effects(part_, *call.run.step, types))
        watch.effects.match(watch.performed.emplace_back(timer));
    const bool repeats = part_.orchestrates() && call.run.start == Run::TIMER && types == last_types_;
    repetitions_ = repeats ? repetitions_ + 1 : 0;
    last_types_ = std::move(types);
    add_doubt(unknown_shared_state(part_, plan_, call.run, call.run.at));
    if (const auto& guess = watch.effects.guessed_resource(); !guess.empty())
      add_doubt(call.run.name() + " needs the balance of " + guess);

    auto line = line_of(call);
    if (const auto failed = failing_.extract(call.id)) {
      const auto& failing = failed.mapped();
      const bool is_overtaken = call.did.said.empty() && !failing.is_not_yet && !failing.first_error.empty();
      has_given_up_ |= is_overtaken;
      if (is_overtaken && variation_.compares() && watch.performed.empty()) return;  // its failure is its result
      lines_.erase(failing.line);
      if (!failing.first_error.empty()) line.set_note("had waited: " + failing.first_error);
    }
    if (call.item != nullptr && !reported_.insert(call.item).second) line.clear_planned_run();
    lines_.push_back(std::move(line));
  }

  Run line_of(const Call& call) const {
    auto line = begin(call.run, call.item);
    if (variation_.compares()) {
      end_line(part_, recorded_events(call.item), call.did, line);
      line.clear_said();
    } else {
      line.set_error(call.did.error);
      describe_effects(call.did.watch, line);
    }
    add_events(call.did.said, line);
    return line;
  }

  Run begin(const PlannedRun& run, const Item* item) const {
    auto line = begin_line(part_, participant_.tables(), run, recorded_events(variation_.compares() ? item : nullptr));
    line.set_verdict(casefile::v1::VARIED);
    if (!variation_.compares()) line.clear_recorded_error();
    if (item != nullptr) line.set_planned_run(plan_.index_of(*item));
    return line;
  }

  Run& add_line(PlannedRun run, const Item* item) {
    run.at = now();
    return lines_.emplace_back(begin(run, item));
  }

  void set_error(const std::string& error, Run& line) const {
    line.set_error(error);
    if (variation_.compares())
      line.set_verdict(line.recorded_error().empty() ? casefile::v1::NEW_ERROR : casefile::v1::SAME);
  }

  template <class Events>
  void add_events(const Events& events, Run& line) const {
    for (const auto& event : events) {
      *line.add_said() = to_said(part_, event);
      *line.add_event() = to_reported(part_, event);
      line.add_event_id(event.id);
    }
  }

  void report_pending() {
    for (const auto& id : publication_order_) report_pending(id, *published_.at(id));
    if (variation_.compares()) return;
    // The runtime has skipped the others, so they hold nothing up.
    for (const auto& [id, failing] : failing_)
      if (const auto& line = *failing.line; line.start() == Run::EVENT && !line.stopped() && line.note().empty())
        lines_.erase(failing.line);
    std::set<std::string> listed;
    for (const auto* input : waiting_) {
      const auto* command = std::get_if<SentCommand>(&input->what);
      if (command == nullptr || command->item == nullptr || !listed.insert(command->idempotency_key).second) continue;
      set_pending("no saga waits for this command", add_line(command->run, command->item));
    }
  }

  void report_pending(const std::string& id, const Event& trigger) {
    if (const auto* item = unreadable_run(trigger); item != nullptr && item->run) {
      auto& line = add_line(*item->run, item);
      set_pending("the recording does not contain " + item->run->missing, line);
      stop_line(item->run->missing, line);
      if (!variation_.compares()) line.set_verdict(casefile::v1::VARIED);
      return;
    }
    const auto message = store().begin()->pending().find_waiting(part_.name(), id);
    if (!message) return;
    for (const auto& [call_id, failing] : failing_) {
      if (failing.line->cause_id() != trigger.id || failing.line->start() != Run::EVENT) continue;
      if (!failing.line->stopped()) set_pending(failing.first_error.empty() ? message->reason : failing.line->error(), *failing.line);
      return;
    }
    if (variation_.compares()) return;  // it has not run
    for (const auto* step : part_.started_by(trigger.type)) {
      const PlannedRun run{.step = step, .cause = {trigger.stream.key}, .heard = trigger};
      set_pending(message->step.empty() ? "an older message of its stream waits" : message->reason, add_line(run, nullptr));
    }
  }

  static void set_pending(std::string why, Run& line) {
    line.set_error(std::move(why));
    line.set_note("still pending when the run ends");
  }

  /// A wait that is still open at the end has decided nothing, so its command is not missed.
  void report_unanswered_waits() {
    std::map<std::string, const Event*> recorded;
    for (const auto& item : plan_.items)
      for (const auto& event : item.recorded) recorded[event.id] = &event;
    std::map<StreamName, std::uint64_t> newest;
    for (const auto& [id, event] : own_events_) newest[event.stream] = std::max(newest[event.stream], event.version);
    for (const auto& [id, event] : own_events_)
      if (!answered_waits_.contains(id) && event.version < newest[event.stream])
        add_doubt(unanswered_wait(part_, event, recorded[id]));
  }

  testing::Role& role_;
  const runtime::Part& part_;
  WatchedParticipant& participant_;
  const Plan& plan_;
  const casefile::v1::Variation& variation_;
  const VariedEvents events_;
  const std::vector<Input> inputs_;
  SeededRandom random_{0x9E37'79B9'7F4A'7C15};  ///< not the seed of a test, whose ids may be in the case
  testing::World world_;
  std::optional<Bench> bench_;
  EventIdentities identities_;

  std::list<const Input*> waiting_;        ///< due, but not taken yet
  const SentCommand* command_ = nullptr;   ///< being run
  std::set<std::string> ended_commands_;   ///< by idempotency key; their further attempts are not sent
  std::set<std::string> answered_waits_;   ///< the names of the events that a command has continued
  std::map<std::string, const Event*> published_;  ///< by the id that the engine has got
  std::vector<std::string> publication_order_;
  std::map<StreamName, std::set<std::uint64_t>> delivered_versions_;
  std::map<StreamName, std::uint64_t> versions_;  ///< of the deliveries without the gate
  std::map<StreamName, std::uint64_t> stored_versions_;
  std::map<std::string, Event> own_events_;  ///< by name
  EventLog::Position read_;

  std::vector<Call> calls_;
  std::set<const Item*> done_;
  std::set<const Item*> reported_;
  std::map<std::string, Failing> failing_;  ///< by Call::id
  bool has_given_up_ = false;
  TimePoint::duration largest_offset_{};
  int repetitions_ = 0;
  std::vector<std::string> last_types_;
  std::list<Run> lines_;
  Report report_;
};

}  // namespace

VariedRun run_varied(testing::Role& role, WatchedParticipant& participant, const Plan& plan,
                     const casefile::v1::Case& one) {
  return Varied(role, participant, plan, one).go();
}

}  // namespace quadrille::rerun
