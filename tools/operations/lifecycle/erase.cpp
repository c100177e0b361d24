#include "operations/lifecycle/erase.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "operations/lifecycle/archived_traces.hpp"
#include "operations/lifecycle/catch_up.hpp"
#include "operations/lifecycle/person_search.hpp"
#include "operations/lifecycle/removal_lock.hpp"
#include "operations/lifecycle/stream_erasure.hpp"
#include "postgres/array_text.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/folded.hpp"
#include "runtime/steps/supervision.hpp"

#include <algorithm>
#include <list>
#include <thread>

namespace quadrille::lifecycle {
namespace {

class EraseCommand {
 public:
  EraseCommand(const Deployment& deployment, const ErasureRequest& request, const runtime::Hand& hand)
      : deployment_(deployment), request_(request), hand_(hand) {
    require_all_databases(deployment);
    if (request.sagas && !request.sagas->empty() && request.references.size() != 1)
      throw Error(Disposition::stop, "--saga needs exactly one --reference, which tells whose saga it is");
    for (const auto& reference : request.references)
      people_.emplace_back(deployment, erasure::Reference::parse(reference), request.references);
  }

  bool run() {
    constexpr int max_rounds = 5;
    const bool apply = deployment_.options.apply;
    std::optional<RemovalLock> lock;
    if (apply) lock.emplace(deployment_);
    // A step may record a value once more, so rounds follow until one changes no event. The first round proves
    // nothing, because an interrupted command may have erased the events a moment ago.
    for (int round = 1;; ++round) {
      require_current_instances(deployment_);
      if (apply) await_delivery(deployment_);
      if (!search(round == 1)) return false;
      const bool changed_events = erase_in_databases();
      if (!apply || (round > 1 && !changed_events)) break;
      if (round == max_rounds) throw Error(Disposition::retry, "new values keep being recorded; repeat this command");
      std::this_thread::sleep_for(runtime::aggregate_lifetime + std::chrono::seconds(1));
      for (const auto& [name, database] : deployment_.databases) await_running_steps(database);
    }
    for (const auto& [name, counts] : counts_) deployment_.print(name + ": " + erasure::counts_text(counts));
    if (const auto events = erase_in_streams(deployment_, [this](Event& event) { return erase_event(event); }))
      deployment_.print("stream: events: " + std::to_string(events));
    if (apply) await_delivery(deployment_);  // the tracker erases when it reads the action
    return conclude();
  }

 private:
  /// Returns false if something forbids the erasure.
  bool search(bool is_first) {
    bool allowed = true;
    for (auto& person : people_) person.update();
    if (is_first) {
      // This follows the search, so that a step record which expires meanwhile is noticed by one of the two.
      std::set<std::string> fields;
      for (auto& person : people_) fields.insert(person.values().reference().field);
      for (const auto& field : fields) of_expired_commands_.merge(sagas_of_expired_commands(deployment_, field));
      for (const auto& name : request_.sagas.value_or(Texts())) allowed &= assign(name);
      if (request_.sagas && !request_.sagas->empty()) people_.front().update();
    }
    for (auto& person : people_) {
      if (is_first)
        deployment_.print(person.values().reference().text() + ": sagas: " +
                          std::to_string(person.sagas().size() - person.sagas().count(PersonSearch::no_saga)));
      auto obstacles = person.obstacles();
      std::ranges::copy(find_remains(person), std::back_inserter(obstacles));
      for (const auto& obstacle : obstacles) deployment_.print(obstacle);
      allowed &= obstacles.empty();
    }
    if (!allowed)
      deployment_.print(std::string(is_first ? "Nothing was erased." : "The erasure is incomplete.") +
                        " Repeat this command when that is resolved.");
    return allowed;
  }

  /// The sagas that may be of one of the people, although nothing says so.
  [[nodiscard]] UnassignedSagas unassigned() const {
    auto sagas = of_expired_commands_;
    for (const auto& person : people_) sagas.insert(person.unassigned().begin(), person.unassigned().end());
    for (const auto& person : people_)
      std::erase_if(sagas, [&](const auto& saga) {
        return person.sagas().contains(saga.first) && !person.unassigned().contains(saga.first);
      });
    return sagas;
  }

  /// Gives the person the unassigned sagas with this id or key. Returns false if the name fits none of theirs.
  bool assign(const std::string& name) {
    std::set<std::string> ids{name};
    for (const auto& entry : deployment_.databases)
      ids.merge(archived_sagas_of(entry.second, unassigned_with_key(name)));
    const auto is_named = [&](const Event& event) {
      const auto* type = deployment_.model.find_event(event.type);
      return ids.contains(event.saga_id) || (event.stream.key == name && type != nullptr && !type->shared);
    };
    auto& person = people_.front();
    bool found = false;
    for (const auto& [id, event] : unassigned())
      if (is_named(event)) {
        person.assign(id);
        found = true;
      }
    for (const auto& [id, events] : person.sagas())
      found |= ids.contains(id) || std::ranges::any_of(events, is_named, &StoredEvent::event);
    if (!found)
      deployment_.print("--saga " + name + " is neither this person's nor among the sagas that refer to nobody; " +
                        "a saga on a shared aggregate needs its id");
    return found;
  }

  void print_unassigned(const UnassignedSagas& sagas) const {
    constexpr std::size_t examples_per_type = 10;
    std::map<std::string, std::vector<const Event*>> by_type;
    for (const auto& [id, event] : sagas) by_type[event.type].push_back(&event);
    deployment_.print("Sagas that have DIRECT values and refer to nobody, but may be this person's:");
    for (const auto& [type, events] : by_type) {
      deployment_.print("  " + type + ": " + std::to_string(events.size()));
      for (const auto* event : std::span(events).first(std::min(events.size(), examples_per_type)))
        deployment_.print("    saga " + event->saga_id +
                          (event->id.empty() ? ", archived" : ", key " + event->stream.key));
      if (events.size() > examples_per_type) deployment_.print("    and others");
    }
    deployment_.print(
        std::string(deployment_.options.apply ? "The erasure may be incomplete." : "Nothing was changed.") +
        " Look the person up in your own records. Repeat this command with --saga ID_OR_KEY for each of these sagas "
        "that is theirs, or with --no-saga if none is.");
  }

  /// The places in which values would stay. They forbid the erasure, because nothing shows a copy once its original
  /// is gone.
  std::set<std::string> find_remains(PersonSearch& person) {
    auto& values = person.values();
    std::vector<std::pair<const Event*, std::string>> results;
    for (const auto& [id, events] : person.sagas())
      for (const auto& [database, event] : events)
        if (event.stream.category != "supervision")
          results.emplace_back(&event, values.erased(event).value_or(event.payload));
    if (values.has_text(hand_.who + "\n" + hand_.why))
      throw Error(Disposition::stop, "--who and --why are kept, so they must not contain a value that is to be erased");
    std::set<std::string> remains;
    for (const auto& [event, payload] : results) {
      if (const auto message = values.parse(event->type, payload))
        values.find_unmarked(*message, remains);
      else
        remains.insert("the contracts cannot read events of type " + event->type + "; add that type");
      if (const auto* type = deployment_.model.find_event(event->type); type != nullptr && payload != event->payload)
        for (const auto& subject : {type->publish_to, type->subject})
          if (!subject.empty()) outside_subjects_.insert(subject);
    }
    return remains;
  }

  /// A step that began before the erasure still has the values in its state or its message. It may be the
  /// participant's first step in the saga. Waits until each key was free once.
  void await_running_steps(const Database& database) const {
    constexpr std::size_t keys_per_transaction = 200;  // each takes an advisory lock
    std::set<std::string> keys;
    Texts event_ids;
    for (const auto& person : people_)
      for (const auto& [id, events] : person.sagas())
        for (const auto& stored : events) {
          keys.insert(stored.event.stream.key);
          event_ids.push_back(stored.event.id);
        }
    for (const auto& row : query(*database.store, "SELECT key FROM quadrille.attempts WHERE job = ANY ($1::text[])",
                                 {postgres::array_of(event_ids)}))
      keys.insert(row[0]);
    await_progress([&]() -> std::string {
      erasure::in_pieces(std::exchange(keys, {}), keys_per_transaction, [&](const Texts& piece) {
        const auto locks = database.store->begin()->key_locks().lock(piece);
        keys.insert(locks.busy.begin(), locks.busy.end());
        for (const auto& [key, attempt] : locks.attempts)
          if (attempt.running) keys.insert(key);
      });
      if (keys.empty()) return "";
      const auto running = database.participant.name + " is running a step on " + *keys.begin();
      deployment_.print_once(running);
      return running + "; wait for its end";
    });
  }

  /// Returns true if an event had values.
  bool erase_in_databases() {
    constexpr std::size_t sagas_per_transaction = 200;
    bool changed_events = false;
    for (auto& person : people_) {
      std::set<std::string> ids;
      for (const auto& [id, events] : person.sagas()) ids.insert(id);
      erasure::in_pieces(ids, sagas_per_transaction, [&](const Texts& piece) {
        std::vector<Event> events;
        for (const auto& id : piece)
          for (const auto& stored : person.sagas().at(id)) events.push_back(stored.event);
        for (const auto& [name, database] : deployment_.databases)
          changed_events |= erase_in(database, person, {deployment_.model, person.values(), piece, events});
        deployment_.pace(events.size());
      });
    }
    return changed_events;
  }

  /// A dry run rolls back.
  bool erase_in(const Database& database, const PersonSearch& person, const erasure::ErasureScope& scope) {
    const auto& name = database.participant.name;
    const auto now = database.store->now();
    const auto transaction = database.store->begin();
    const auto counts = erasure::erase_rows(*transaction, database.participant, scope);
    for (const auto& [kind, count] : counts) counts_[name][kind] += count;
    if (deployment_.options.apply) {
      const auto action = std::string(runtime::erase_action) + scope.values.reference().text();
      const auto is_own = [&](const StoredEvent& stored) { return stored.database == &database; };
      const auto has_values = [&](const StoredEvent& stored) {
        return is_own(stored) && scope.values.erased(stored.event).has_value();
      };
      const auto first_time = erasure::audit_erasure(*transaction, name, scope, hand_);
      for (const auto& id : scope.saga_ids) {
        const auto& events = person.sagas().at(id);
        const auto own = std::ranges::find_if(events, is_own);
        if (own != events.end() && (first_time.contains(id) || std::ranges::any_of(events, has_values)))
          runtime::say_act(*transaction, {name, ""}, {.cause = own->event}, action, hand_, now);
        else if (events.empty() && person.is_archived(id) && first_time.contains(id))  // the tracker may still have it
          runtime::say_act(*transaction, {name, ""}, {.cause = {.saga_id = id}}, action, hand_, now);
      }
      transaction->commit();
      database.store->ring();
    }
    return counts.contains(erasure::event_rows);
  }

  bool erase_event(Event& event) {
    bool erased = false;
    for (auto& person : people_) {
      if (!person.sagas().contains(event.saga_id)) continue;
      auto payload = person.values().erased(event);
      if (payload) event.payload = std::move(*payload);
      erased |= payload.has_value();
    }
    return erased;
  }

  /// Returns false if values may remain.
  [[nodiscard]] bool conclude() const {
    deployment_.print("This command does not reach:");
    deployment_.print("  backups, and old row versions, WAL and NATS files until the servers reuse their space");
    deployment_.print("  exported files: archives, case files and NDJSON");
    deployment_.print("  the services' own tables, the names of their resources, and what they log themselves");
    deployment_.print("  the systems that steps have called");
    for (const auto& subject : outside_subjects_)
      deployment_.print("  the messages of external services on " + subject);
    if (const auto sagas = unassigned(); !sagas.empty() && !request_.sagas) {
      print_unassigned(sagas);
      return false;
    }
    const auto is_unknown = [](const PersonSearch& person) { return person.sagas().contains(PersonSearch::no_saga); };
    if (const auto unknown = std::ranges::count_if(people_, is_unknown); unknown > 0) {
      deployment_.print("No saga has a reference that is listed above with `sagas: 0`. Check its spelling.");
      if (std::cmp_equal(unknown, people_.size())) return true;
    }
    deployment_.print(deployment_.options.apply ? "The values are erased."
                                                : "Nothing was changed. Repeat with --apply to erase this.");
    return true;
  }

  const Deployment& deployment_;
  const ErasureRequest& request_;
  const runtime::Hand& hand_;
  std::list<PersonSearch> people_;
  UnassignedSagas of_expired_commands_;
  std::map<std::string, erasure::RowCounts> counts_;  ///< by participant
  std::set<std::string> outside_subjects_;
};

}  // namespace

bool erase(const contract::Model& model, const recover::Options& options, const ErasureRequest& request,
           const runtime::Hand& hand, std::ostream& out) {
  if (options.apply) runtime::check(hand);
  const Deployment deployment(model, options, out);
  return EraseCommand(deployment, request, hand).run();
}

}  // namespace quadrille::lifecycle
