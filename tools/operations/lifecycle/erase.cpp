#include "operations/lifecycle/erase.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "operations/lifecycle/catch_up.hpp"
#include "operations/lifecycle/person_search.hpp"
#include "operations/lifecycle/stream_erasure.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/folded.hpp"
#include "runtime/steps/supervision.hpp"

#include <algorithm>
#include <list>
#include <thread>

namespace quadrille::lifecycle {
namespace {

/// Shorter values, such as a country code, occur in other fields by chance.
bool contains_value(const std::string& bytes, const erasure::PersonalValues& values) {
  constexpr std::size_t shortest = 6;
  return std::ranges::any_of(values.texts(), [&](const std::string& text) {
    return text.size() >= shortest && bytes.find(text) != std::string::npos;
  });
}

class EraseCommand {
 public:
  EraseCommand(const Deployment& deployment, const Texts& references, const runtime::Hand& hand)
      : deployment_(deployment), hand_(hand) {
    require_all_databases(deployment);
    for (const auto& reference : references) people_.emplace_back(deployment, erasure::Reference::parse(reference));
  }

  bool run() {
    constexpr int max_rounds = 5;
    const bool apply = deployment_.options.apply;
    // A step that is running may record a value once more, so rounds follow until one changes no event.
    for (int round = 1;; ++round) {
      if (apply) await_delivery(deployment_);
      if (!search(round == 1)) return false;
      if (!erase_in_databases() || !apply) break;
      if (round == max_rounds) throw Error(Disposition::retry, "new values keep being recorded; repeat this command");
      std::this_thread::sleep_for(runtime::aggregate_lifetime + std::chrono::seconds(1));
    }
    for (const auto& [name, counts] : counts_) deployment_.print(name + ": " + erasure::counts_text(counts));
    if (const auto events = erase_in_streams(deployment_, [this](Event& event) { return erase_event(event); }))
      deployment_.print("stream: events: " + std::to_string(events));
    if (apply) await_delivery(deployment_);  // the tracker erases when it reads the action
    conclude();
    return remains_.empty();
  }

 private:
  /// Returns false if something forbids the erasure.
  bool search(bool is_first) {
    bool allowed = true;
    for (auto& person : people_) {
      person.update();
      if (is_first)
        deployment_.print(person.values().reference().text() + ": sagas: " + std::to_string(person.sagas().size()));
      for (const auto& obstacle : person.obstacles()) {
        deployment_.print(obstacle);
        allowed = false;
      }
      find_remains(person);
    }
    if (!allowed)
      deployment_.print(is_first ? "Nothing was erased. Repeat this command when that work has ended."
                                 : "The erasure is incomplete. Repeat this command when that work has ended.");
    return allowed;
  }

  void find_remains(PersonSearch& person) {
    auto& values = person.values();
    std::vector<std::pair<const Event*, std::string>> results;
    for (const auto& [id, events] : person.sagas())
      for (const auto& [database, event] : events)
        if (event.stream.category != "supervision")
          results.emplace_back(&event, values.erased(event).value_or(event.payload));
    if (contains_value(hand_.who + "\n" + hand_.why, values))
      throw Error(Disposition::stop, "--who and --why are kept, so they must not contain a value that is to be erased");
    for (const auto& [event, payload] : results) {
      if (!values.parse(event->type, payload))
        remains_.insert("the contracts cannot read events of type " + event->type + "; add that type");
      else if (contains_value(payload, values) && !values.referred_by(*event).others)
        remains_.insert(event->type + " has a value in a field that is not marked; mark it DIRECT");
      if (const auto* type = deployment_.model.find_event(event->type); type != nullptr && payload != event->payload)
        for (const auto& subject : {type->publish_to, type->subject})
          if (!subject.empty()) outside_subjects_.insert(subject);
    }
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

  void conclude() const {
    deployment_.print("This command does not reach:");
    deployment_.print("  backups, and old row versions, WAL and NATS files until the servers reuse their space");
    deployment_.print("  exported files: archives, case files and NDJSON");
    deployment_.print("  the services' own tables, the names of their resources, and what they log themselves");
    deployment_.print("  the systems that steps have called");
    for (const auto& subject : outside_subjects_)
      deployment_.print("  the messages of external services on " + subject);
    for (const auto& remainder : remains_) deployment_.print("Values remain: " + remainder + ", and repeat.");
    deployment_.print(!deployment_.options.apply ? "Nothing was changed. Repeat with --apply to erase this."
                      : remains_.empty()         ? "The values are erased."
                                                 : "The erasure is incomplete.");
  }

  const Deployment& deployment_;
  const runtime::Hand& hand_;
  std::list<PersonSearch> people_;
  std::map<std::string, erasure::RowCounts> counts_;  ///< by participant
  std::set<std::string> remains_;
  std::set<std::string> outside_subjects_;
};

}  // namespace

bool erase(const contract::Model& model, const recover::Options& options, const std::vector<std::string>& references,
           const runtime::Hand& hand, std::ostream& out) {
  if (options.apply) runtime::check(hand);
  const Deployment deployment(model, options, out);
  return EraseCommand(deployment, references, hand).run();
}

}  // namespace quadrille::lifecycle
