#include "operations/recover/restore.hpp"

#include "app/recovery/delivery_audit.hpp"
#include "app/recovery/event_scan.hpp"
#include "core/envelope.hpp"
#include "core/time_text.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "operations/recover/missed_expiry.hpp"
#include "operations/recover/restored_calls.hpp"
#include "operations/recover/saga_rows.hpp"
#include "postgres/array_text.hpp"
#include "postgres/stored_states.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "runtime/steps/edited_retry.hpp"
#include "support/terminal/progress.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <thread>

namespace quadrille::recover {
namespace {

bool includes(const Texts& texts, const std::string& text) { return std::ranges::find(texts, text) != texts.end(); }

bool is_operational(const Event& event) { return event.stream.category == "supervision"; }

/// A step has committed for the event's cause, or an operator has discarded that message.
bool settles_cause(const Event& event) { return !is_operational(event) || event.type == "quadrille.v1.StepResumed"; }

/// False if the event only says that a stuck message was handled, which a step can do without an event of its own.
bool shows_outcome(const Event& event) {
  v1::StepResumed resumed;
  return !is_operational(event) ||
         (resumed.ParseFromString(event.payload) && resumed.how() == v1::StepResumed::DISCARDED);
}

/// A backup can contain leases that are still valid. Only a running instance renews them.
void require_stopped(const Database& database) {
  constexpr const char* newest = "SELECT max(expires_at) FROM quadrille.leases WHERE expires_at > clock_timestamp()";
  const auto first = query_text(*database.store, newest);
  for (auto expiry = first; !expiry.empty(); expiry = query_text(*database.store, newest)) {
    if (expiry != first)
      throw Error(Disposition::stop,
                  "stop all instances of " + database.participant.name + " before its events are restored");
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

/// By time, but each aggregate in version order.
void sort_for_append(std::vector<Event>& events) {
  std::ranges::stable_sort(events, {}, &Event::version);
  std::map<StreamName, TimePoint> newest;
  std::map<std::string, TimePoint> times;
  for (const auto& event : events)
    times[event.id] = newest[event.stream] = std::max(newest[event.stream], event.recorded_at);
  std::ranges::stable_sort(events, {}, [&](const Event& event) { return times.at(event.id); });
}

std::string lost_version(const StreamName& stream, std::uint64_t version) {
  return "version " + std::to_string(version) + " of " + stream.text() +
         " was handled by a subscriber and is lost; add an --archive that has it";
}

/// The aggregates of which a subscriber has handled more than the database has.
std::map<StreamName, std::uint64_t> applied_by_subscribers(const Deployment& deployment, const Database& own) {
  std::map<StreamName, std::uint64_t> ahead;
  for (const auto& [name, database] : deployment.databases)
    for (std::string after; includes(database.participant.hears, own.participant.name);) {
      const auto page =
          query(*database.store,
                "SELECT max(key), array_agg(key), array_agg(version) FROM (SELECT key, version FROM quadrille.applied "
                "WHERE consumer = $1 AND category = $2 AND key > $3 ORDER BY key LIMIT 5000) AS page",
                {name, own.participant.aggregate, after})
              .at(0);
      after = page[0];
      if (after.empty()) break;
      for (const auto& row :
           query(*own.store,
                 "SELECT * FROM unnest($2::text[], $3::bigint[]) AS a (key, version) WHERE NOT EXISTS (SELECT FROM "
                 "quadrille.events e WHERE e.category = $1 AND e.key = a.key AND e.version = a.version OFFSET 0) "
                 "AND ($4::boolean OR EXISTS (SELECT FROM quadrille.events WHERE category = $1 AND key = a.key OFFSET "
                 "0))",
                 {own.participant.aggregate, page[1], page[2], has_missed_expiry(database, own) ? "f" : "t"})) {
        auto& version = ahead[{own.participant.aggregate, row[0]}];
        version = std::max<std::uint64_t>(version, std::stoull(row[1]));
      }
    }
  // Losses that an operator has accepted are not listed again.
  std::set<std::string> accepted;
  for (const auto& row : query(*own.store, "SELECT why FROM quadrille.audit WHERE act = 'accept'"))
    accepted.insert(row[0]);
  std::erase_if(ahead, [&](const auto& entry) {
    return accepted.contains("events: " + lost_version(entry.first, entry.second));
  });
  return ahead;
}

class Restoration {
 public:
  Restoration(const Deployment& deployment, const Database& database, std::vector<Event> events)
      : deployment_(deployment),
        participant_(database.participant),
        store_(*database.store),
        events_(std::move(events)) {}

  void run() {
    sort_for_append(events_);
    find_handled();
    const auto applied = applied_by_subscribers(deployment_, deployment_.databases.at(participant_.name));
    transaction_ = store_.begin();
    if (query_text(*transaction_, "SELECT has_table_privilege('quadrille.events', 'UPDATE')") != "t")
      throw Error(Disposition::stop,
                  "restoring the events of " + participant_.name + " needs the database's owner in --database-url");
    query(*transaction_, "UPDATE quadrille.identity SET lost_commits = false");
    query(*transaction_, "DELETE FROM quadrille.unproven WHERE step = 'events'");  // an archive may have them now
    const auto restored = append();
    mark_handled();
    note_steps_without_events();
    find_edits();
    list_renewed_calls();
    for (const auto& outcome : outcomes_) note_step(outcome);
    for (const auto& [id, act] : unlisted_edits_)
      list(act.saga_id(), act.step(),
           edits_.at(id) + "; repeat the edit if the message is parked again, or else check the step's holds and SQL");
    for (const auto& [stream, version] : applied)
      if (version > version_of(stream)) list("", "events", lost_version(stream, version));
    transaction_->audit().record({.who = "quadrille recover",
                                  .act = "restore",
                                  .consumer = participant_.name,
                                  .why = std::to_string(events_.size()) + " events were missing"});
    transaction_->commit();
    deployment_.print(participant_.name + ": restored " + std::to_string(restored) + " events");
  }

 private:
  using Outcome = std::vector<const Event*>;  ///< the events that one trigger led to

  void read_subscribed(const std::function<void(const Event&)>& take) const {
    const auto take_subscribed = [&](const Event& event) {
      const auto* type = deployment_.model.find_event(event.type);
      if (includes(participant_.hears, type != nullptr ? type->context : event.source) ||
          (event.source != participant_.name && recorder_of(deployment_.model, event) == participant_.name))
        take(event);
    };
    deployment_.read_copies(take_subscribed);
    for (const auto& [name, database] : deployment_.databases)
      recovery::EventScan(*database.store, false)
          .read(0, recovery::inbox_horizon(*database.store),
                [&](std::vector<Event>& events) { std::ranges::for_each(events, take_subscribed); });
  }

  /// An aggregate's events are handled in order, so a trigger also proves all versions before it.
  void find_handled() {
    std::multimap<std::string, const Event*> effects;
    for (const auto& event : events_)
      if (settles_cause(event) && event.source == participant_.name) effects.emplace(event.causation_id, &event);
    read_subscribed([&](const Event& event) {
      const auto [first, end] = effects.equal_range(event.id);
      // A timer's events also name one of the participant's own events as their cause.
      if (std::none_of(first, end, [&](const auto& effect) {
            return event.source != participant_.name || !steps_for(*effect.second, &event).empty();
          }))
        return;
      triggers_.insert(event.id);
      handled_up_to_[event.stream] = std::max(handled_up_to_[event.stream], event.version);
    });
    std::vector<StreamName> streams;
    for (const auto& [stream, version] : handled_up_to_) streams.push_back(stream);
    applied_before_ = store_.begin()->versions().applied(participant_.name, streams);
    read_subscribed([&](const Event& event) {
      const auto newest = handled_up_to_.find(event.stream);
      if (newest != handled_up_to_.end() && event.version <= newest->second &&
          (event.version > applied_before_[event.stream] || triggers_.contains(event.id)))
        handled_.emplace(event.id, event);
    });
  }

  std::uint64_t version_of(const StreamName& stream) {
    return query_number(*transaction_, "SELECT max(version) FROM quadrille.events WHERE category = $1 AND key = $2",
                        {stream.category, stream.key});
  }

  /// The stream has only the original payload of an edited retry, so a rerun would prove nothing.
  void find_edits() {
    const std::string prefix(runtime::edited_retry_action);
    const auto add = [&](const std::string& id, const std::string& who, const std::string& action,
                         const std::string& why) {
      edits_[id] = who + " edited the payload of message " + id + " (" + action + ", \"" + why + "\")";
    };
    for (const auto& row :
         query(*transaction_, "SELECT message_id, who, act, why FROM quadrille.audit WHERE starts_with(act, $1)",
               {prefix}))
      add(row[0], row[1], row[2], row[3]);
    for (const auto& event : events_) {
      v1::ActTaken act;
      if (event.type != "quadrille.v1.ActTaken" || !act.ParseFromString(event.payload) ||
          !act.act().starts_with(prefix))
        continue;
      add(act.message_id(), act.who(), act.act(), act.why());
      unlisted_edits_[act.message_id()] = act;
    }
  }

  void list_renewed_calls() {
    for (const auto& act : retries_of_refused_calls(participant_.name, events_, *transaction_))
      if (!handled_.contains(act.message_id()))
        list(act.saga_id(), act.step(),
             "an operator retried its refused call under a new key, and the result is lost; look the call up at the "
             "provider, and reverse it if it was applied, because the step will send it again");
  }

  /// Returns the number of restored events.
  std::size_t append() {
    std::size_t restored = 0;
    terminal::Progress progress("events restored", events_.size());
    std::uint64_t done = 0;
    std::set<StreamName> diverged;
    std::map<Texts, std::size_t> places;
    for (auto& event : events_) {
      progress.at(++done);
      if (const auto version = version_of(event.stream);
          event.version != version + 1 || diverged.contains(event.stream)) {
        diverged.insert(event.stream);
        list(event.saga_id, "events",
             "event " + event.id + " (version " + std::to_string(event.version) + " of " + event.stream.text() +
                 ") was not restored: " +
                 (event.version > version + 1 ? "an earlier version is lost; add an --archive that has it"
                                              : "the database has a different history; reconcile it by hand"));
        continue;
      }
      // Stored subjects name one of the default partitions.
      event.subject =
          "evt." + std::to_string(lane_of(event.stream.key)) + event.subject.substr(event.subject.find('.', 4));
      transaction_->events().append({event});
      ++restored;
      const auto time = to_rfc3339(event.recorded_at);
      query(
          *transaction_,
          "WITH unlocked AS (DELETE FROM quadrille.attempts WHERE key = $3), "
          "dated AS (UPDATE quadrille.events SET recorded_at = $2::timestamptz WHERE id = $1::uuid RETURNING position) "
          "DELETE FROM quadrille.outbox WHERE position = (SELECT position FROM dated)",
          {event.id, time, event.stream.key});
      if (is_operational(event) || event.source != participant_.name) continue;
      const auto [place, added] = places.emplace(Texts{event.causation_id, event.saga_id, time}, outcomes_.size());
      if (added) outcomes_.emplace_back();
      outcomes_[place->second].push_back(&event);
    }
    return restored;
  }

  void mark_handled() {
    for (const auto& [id, event] : handled_) {
      const Inbox::Key key{id, event.recorded_at};
      static_cast<void>(transaction_->inbox().claim(participant_.name, std::span(&key, 1)));
      transaction_->pending().remove_waiting(participant_.name, std::span(&id, 1));
      query(*transaction_,
            "WITH ended AS (UPDATE quadrille.calls SET stage = " STAGE_CONCLUDED ", status = " STATUS_ANSWERED
            ", thrown = 0, "
            "answer = CASE WHEN " CALL_HAS_ANSWER " THEN answer END WHERE stage = " STAGE_PENDING
            " AND job = $1) "
            "DELETE FROM quadrille.attempts WHERE job = $1",
            {id});
    }
    // A pending message may be the only copy of a trigger.
    for (const auto& event : events_) {
      if (!settles_cause(event) || handled_.contains(event.causation_id)) continue;
      const auto pending = transaction_->pending().find_waiting(participant_.name, event.causation_id);
      if (!pending || pending->stream.category == participant_.aggregate) continue;
      handled_.emplace(pending->message_id, to_event(pending->message));
      handled_up_to_[pending->stream] = std::max(handled_up_to_[pending->stream], pending->version);
      transaction_->pending().remove_waiting(participant_.name, std::span(&pending->message_id, 1));
    }
    transaction_->versions().set_applied(participant_.name, handled_up_to_);
  }

  void note_steps_without_events() {
    std::set<std::string> with_outcome;
    for (const auto& event : events_)
      if (event.source == participant_.name && settles_cause(event) && shows_outcome(event))
        with_outcome.insert(event.causation_id);
    for (const auto& [id, event] : handled_) {
      const bool only_armed_a_timer = event.source == participant_.name && !triggers_.contains(id);
      if ((with_outcome.contains(id) && !only_armed_a_timer) || restore_arrival(participant_, event, *transaction_))
        continue;
      for (const auto& step : participant_.steps)
        if (includes(step.triggers, event.type))
          list(event.saga_id, step.name, "it handled event " + id + " and recorded nothing; check its holds and SQL");
    }
  }

  /// The steps that can have returned the event.
  [[nodiscard]] std::vector<const contract::Step*> steps_for(const Event& event, const Event* trigger) const {
    std::vector<const contract::Step*> steps;
    for (const auto& step : participant_.steps) {
      const bool started = trigger != nullptr ? includes(step.triggers, trigger->type)
                           : event.causation_id.empty()
                               ? step.start == contract::Start::command
                               : step.start != contract::Start::command || !step.continues.empty();
      if (started && includes(step.emits(), event.type)) steps.push_back(&step);
    }
    return steps;
  }

  void note_step(const Outcome& outcome) {
    const auto& first = *outcome.front();
    const auto handled = handled_.find(first.causation_id);
    const auto* trigger = handled == handled_.end() ? nullptr : &handled->second;
    const bool own_cause = !transaction_->events().find(std::span(&first.causation_id, 1)).empty();
    if (own_cause && steps_for(first, trigger).empty()) trigger = nullptr;
    std::map<std::string, Outcome> by_step;
    for (const auto* event : outcome) {
      auto steps = steps_for(*event, trigger);
      if (trigger == nullptr)
        std::erase_if(steps, [&](const auto* step) {
          return !first.causation_id.empty() && step->triggers.empty() != own_cause;
        });
      if (steps.size() == 1) by_step[steps.front()->name].push_back(event);
    }
    std::string names;
    bool command = first.causation_id.empty();
    for (const auto& [name, events] : by_step) {
      const auto* event = events.back();
      const auto& step = *participant_.find_step(name);
      command = command || step.start == contract::Start::command;
      names += (names.empty() ? "" : ", ") + name;
      remove_fired_timer(step, *event, *transaction_);
      if (step.triggers.empty()) end_restored_calls(step, *event, *transaction_);
      restore_saga_rows(deployment_.model, participant_, step, events, *transaction_);
    }
    if (names.empty()) names = "unknown step";
    if (const auto edit = edits_.find(first.causation_id); edit != edits_.end() && (trigger != nullptr || !own_cause)) {
      unlisted_edits_.erase(edit->first);
      // An item without a trigger is never rerun.
      return list(first.saga_id, names,
                  edit->second + ", so the step is not rerun; redo its holds and SQL with the edited values", outcome);
    }
    list(first.saga_id, names,
         command ? "the command for " + first.stream.text() +
                       " and its Idempotency-Key are lost; check its holds, SQL and timers"
                 : "the holds and SQL for " + first.stream.text() + " are not restored; rerun it with --program",
         outcome, trigger);
  }

  void list(const std::string& saga, const std::string& step, const std::string& reason, const Outcome& outcome = {},
            const Event* trigger = nullptr) {
    Texts ids;
    for (const auto* event : outcome) ids.push_back(event->id);
    const auto message = trigger != nullptr ? to_message(*trigger) : Message{};
    query(*transaction_,
          "INSERT INTO quadrille.unproven VALUES ($1::uuid, coalesce((SELECT position FROM quadrille.events WHERE id = "
          "($5::text[])[1]::uuid), 0), $2, $3, $4, $5::text[], nullif($6, ''), $7::jsonb, $8::bytea)",
          {new_uuid(), saga, step, reason, postgres::array_of(ids), message.subject,
           nlohmann::json(message.headers).dump(), postgres::to_bytea(message.payload)});
  }

  const Deployment& deployment_;
  const contract::Participant& participant_;
  Store& store_;
  std::vector<Event> events_;
  std::vector<Outcome> outcomes_;
  std::set<std::string> triggers_;
  std::map<std::string, std::string> edits_;            ///< descriptions, by message id
  std::map<std::string, v1::ActTaken> unlisted_edits_;  ///< since the backup, by message id
  std::map<std::string, Event> handled_;                ///< since the backup, by id
  std::map<StreamName, std::uint64_t> handled_up_to_;
  std::map<StreamName, std::uint64_t> applied_before_;
  std::unique_ptr<Transaction> transaction_;
};

}  // namespace

bool has_lost_commits(const Deployment& deployment, const Database& database) {
  return query_text(*database.store, "SELECT lost_commits FROM quadrille.identity") == "t" ||
         !applied_by_subscribers(deployment, database).empty();
}

void restore(const Deployment& deployment, const Database& database, std::vector<Event> events) {
  require_stopped(database);
  Restoration(deployment, database, std::move(events)).run();
}

}  // namespace quadrille::recover
