#include "operations/lifecycle/erase.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "operations/lifecycle/archived_traces.hpp"
#include "operations/lifecycle/person_search.hpp"
#include "operations/lifecycle/saved_evidence.hpp"
#include "operations/recover/catch_up.hpp"
#include "operations/recover/removal_lock.hpp"
#include "operations/recover/running_steps.hpp"
#include "operations/recover/stream_erasure.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/supervision.hpp"

#include <algorithm>
#include <list>

namespace quadrille::lifecycle {
namespace {

constexpr std::size_t sagas_per_transaction = 200;

class EraseCommand {
 public:
  EraseCommand(const Deployment& deployment, const ErasureRequest& request, const runtime::Hand& hand)
      : deployment_(deployment),
        request_(request),
        hand_(hand),
        values_(*deployment.options.types),
        decisions_(values_),
        archives_(deployment),
        evidence_{deployment, values_, decisions_, archives_, {request.references.begin(), request.references.end()}} {
    if (!request.sagas.empty() && request.references.size() != 1)
      throw Error(Disposition::stop, "--saga needs exactly one --reference, which tells whose saga it is");
    for (const auto& reference : evidence_.people)
      people_.emplace_back(evidence_, erasure::Reference::parse(reference));
  }

  bool run() {
    constexpr int max_rounds = 5;
    const bool apply = deployment_.options.apply;
    archives_.read([this](const Event& event) {
      for (auto& person : people_) person.consider(event);
    });
    for (const auto& [name, database] : deployment_.databases) decisions_.read(*database.store, evidence_.people);
    load_evidence(evidence_);
    // A step may record a value once more, so rounds follow until one changes no event. The first round proves
    // nothing, because an interrupted command may have erased the events a moment ago.
    for (int round = 1;; ++round) {
      if (apply) recover::await_delivery(deployment_);
      const bool allowed = search(round == 1);
      if (apply && (allowed || round > 1)) store_decisions(allowed);
      if (!allowed) return false;
      const bool changed_events = erase_in_databases();
      if (!apply || (round > 1 && !changed_events)) break;
      if (round == max_rounds) throw Error(Disposition::retry, "new values keep being recorded; repeat this command");
      await_running_steps();
    }
    if (apply) delete_evidence(evidence_);
    for (const auto& [name, counts] : counts_) deployment_.print(name + ": " + erasure::counts_text(counts));
    if (const auto events = recover::erase_in_streams(deployment_, decisions_))
      deployment_.print("stream: events: " + std::to_string(events));
    if (apply) recover::await_delivery(deployment_);  // the tracker erases when it reads the action
    archives_.erase(decisions_);
    return conclude();
  }

 private:
  /// Returns false if something forbids the erasure.
  bool search(bool is_first) {
    bool allowed = true;
    until_ = {};
    for (const auto& [name, database] : deployment_.databases) until_ = std::max(until_, database.store->now());
    for (auto& person : people_) person.update();
    if (is_first) {
      // This follows the search, so that a step record which expires meanwhile is noticed by one of the two.
      for (const auto& field : evidence_.fields())
        evidence_.of_expired_commands.merge(sagas_of_expired_commands(deployment_, field));
      if (!evidence_.of_expired_commands.empty())
        for (auto& person : people_) person.update();
      for (const auto& name : request_.sagas) allowed &= claim(name);
      if (!request_.sagas.empty()) people_.front().update();
    }
    for (auto& person : people_) decide(person, is_first);
    for (auto& person : people_) {
      if (is_first)
        deployment_.print(person.reference().text() + ": sagas: " +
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

  /// Adds a decision for each saga in the first round, and later for those that have changed.
  void decide(const PersonSearch& person, bool is_first) {
    auto& pass = passes_[&person] = {person.reference().text(), until_};
    for (const auto& [id, events] : person.sagas())
      for (const auto& stored : events) pass.until = std::max(pass.until, stored.event.recorded_at);
    for (const auto& [id, events] : person.sagas()) {
      auto decision = person.assessment().decision(id);
      const bool has_free_text = std::ranges::any_of(
          events, [](const StoredEvent& stored) { return runtime::without_free_text(stored.event).has_value(); });
      const auto [last, is_new] = last_decided_.try_emplace({&person, id}, decision);
      if (!is_first && !is_new && !has_free_text && last->second == decision) continue;
      last->second = decision;
      decisions_.add(id, pass, std::move(decision));
    }
  }

  /// The sagas around the people's own that have undecided values.
  [[nodiscard]] UnassignedSagas unassigned_nearby() const {
    UnassignedSagas sagas;
    for (const auto& person : people_)
      sagas.insert(person.assessment().unassigned().begin(), person.assessment().unassigned().end());
    return sagas;
  }

  /// The other sagas that may be of one of the people, although nothing says so.
  [[nodiscard]] UnassignedSagas unassigned_elsewhere() const {
    auto sagas = evidence_.of_expired_commands;
    for (const auto& person : people_)
      std::erase_if(sagas, [&](const auto& saga) {
        return person.sagas().contains(saga.first) || person.assessment().unassigned().contains(saga.first);
      });
    return sagas;
  }

  /// Gives the person the unassigned saga with this id or key. Returns false unless the name fits exactly one.
  bool claim(const std::string& name) {
    auto& person = people_.front();
    std::set<std::string> ids{name};
    for (const auto& entry : deployment_.databases)
      ids.merge(archived_sagas_of(entry.second, unassigned_with_key(name)));
    for (const auto& [id, events] : person.sagas())
      for (const auto& [database, event] : events)
        if (event.hops <= 1 && event.stream.key == name) ids.insert(id);
    auto listed = unassigned_nearby();
    listed.merge(unassigned_elsewhere());
    std::erase_if(listed, [&](const auto& saga) { return !ids.contains(saga.first) && saga.second.key != name; });
    bool is_own = false;
    for (const auto& [id, events] : person.sagas()) {
      if (!ids.contains(id) &&
          std::ranges::none_of(person.assessment().all_events_of(id),
                               [&](const StoredEvent* stored) { return stored->event.stream.key == name; }))
        continue;
      // The command is being repeated, and must not claim the next saga with this key.
      if (person.assessment().is_claimed(id)) return true;
      is_own = true;
    }
    if (listed.size() == 1) person.claim(listed.begin()->first);
    if (listed.size() == 1 || (listed.empty() && is_own)) return true;
    deployment_.print("--saga " + name +
                      (listed.empty() ? " is neither this person's nor among the listed sagas"
                                      : " is the key of several listed sagas; give their ids"));
    return false;
  }

  void print_unassigned(const std::string& heading, const UnassignedSagas& sagas, std::size_t most_per_type) const {
    if (sagas.empty()) return;
    std::map<std::string, Texts> by_type;
    for (const auto& [id, saga] : sagas) {
      auto line = "    saga " + id + (saga.fields.empty() ? ", archived" : ", key " + saga.key);
      for (const auto& field : saga.fields) line += (field == *saga.fields.begin() ? ": " : ", ") + field;
      by_type[saga.type].push_back(std::move(line));
    }
    deployment_.print(heading);
    for (const auto& [type, lines] : by_type) {
      deployment_.print("  " + type + ": " + std::to_string(lines.size()));
      for (const auto& line : std::span(lines).first(std::min(lines.size(), most_per_type))) deployment_.print(line);
      if (lines.size() > most_per_type) deployment_.print("    and others");
    }
  }

  /// The places in which values would stay. They forbid the erasure, because nothing shows a copy once its original
  /// is gone.
  std::set<std::string> find_remains(const PersonSearch& person) {
    const auto texts = person.assessment().texts();
    if (erasure::has_text(hand_.who + "\n" + hand_.why, texts))
      throw Error(Disposition::stop, "--who and --why are kept, so they must not contain a value that is to be erased");
    std::set<std::string> remains;
    for (const auto& [id, events] : person.sagas())
      for (const auto* stored : person.assessment().all_events_of(id)) {
        const auto& event = stored->event;
        if (event.stream.category == "supervision") continue;
        const auto erased = decisions_.erased(event);
        if (const auto message = values_.parse(event.type, erased.value_or(event.payload)))
          values_.find_unmarked(*message, texts, remains);
        else
          remains.insert("the contracts cannot read events of type " + event.type + "; add that type");
        if (const auto* type = deployment_.model.find_event(event.type); type != nullptr && erased)
          for (const auto& subject : {type->publish_to, type->subject})
            if (!subject.empty()) outside_subjects_.insert(subject);
      }
    return remains;
  }

  void await_running_steps() const {
    std::set<std::string> keys;
    Texts event_ids;
    for (const auto& person : people_)
      for (const auto& [id, events] : person.sagas())
        for (const auto& stored : events) {
          keys.insert(stored.event.stream.key);
          event_ids.push_back(stored.event.id);
        }
    recover::await_running_steps(deployment_, keys, event_ids);
  }

  [[nodiscard]] bool is_decided_now(const PersonSearch& person, const std::string& saga_id) const {
    return decisions_.of(saga_id).contains(passes_.at(&person));
  }

  /// Stores all decisions before the first value goes, because that value may be the evidence for others. After a
  /// refusal it stores those about copies, which only this command still recognizes.
  void store_decisions(bool allowed) {
    for (const auto& person : people_) {
      std::set<std::string> ids;
      for (const auto& [id, events] : person.sagas())
        if (is_decided_now(person, id) && (allowed || !person.assessment().is_known(id))) ids.insert(id);
      for (const auto& entry : deployment_.databases) {
        const auto transaction = entry.second.store->begin();
        if (allowed) save_evidence(*transaction, entry.second, evidence_, person);
        erasure::in_pieces(ids, sagas_per_transaction, [&](const Texts& piece) {
          decisions_.audit(*transaction, entry.first, passes_.at(&person), piece, hand_);
        });
        transaction->commit();
      }
    }
  }

  /// Returns true if an event had values.
  bool erase_in_databases() {
    bool changed_events = false;
    for (auto& person : people_) {
      std::set<std::string> ids;
      for (const auto& [id, events] : person.sagas()) ids.insert(id);
      erasure::in_pieces(ids, sagas_per_transaction, [&](const Texts& piece) {
        std::vector<Event> events;
        for (const auto& id : piece)
          for (const auto& stored : person.sagas().at(id)) events.push_back(stored.event);
        const erasure::ErasureScope scope{deployment_.model, values_, decisions_, passes_.at(&person), piece, events};
        for (const auto& [name, database] : deployment_.databases) changed_events |= erase_in(database, person, scope);
        deployment_.pace(events.size());
      });
    }
    return changed_events;
  }

  /// A dry run rolls back.
  bool erase_in(const Database& database, const PersonSearch& person, const erasure::ErasureScope& scope) {
    const auto now = database.store->now();
    const auto transaction = database.store->begin();
    const auto counts = erasure::erase_rows(*transaction, database.participant, scope);
    for (const auto& [kind, count] : counts) counts_[database.participant.name][kind] += count;
    if (deployment_.options.apply) {
      for (const auto& id : scope.saga_ids)
        if (id != PersonSearch::no_saga && is_decided_now(person, id))
          record_action(*transaction, database, person, id, now);
      transaction->commit();
      database.store->ring();
    }
    return counts.contains(erasure::event_rows);
  }

  /// The event tells the tracker, and keeps the decision when all databases are restored.
  void record_action(Transaction& transaction, const Database& database, const PersonSearch& person,
                     const std::string& saga_id, TimePoint now) const {
    const auto& pass = passes_.at(&person);
    const auto& events = person.sagas().at(saga_id);
    Event cause{.saga_id = saga_id};
    std::set<std::string> own;
    for (const auto& stored : events) {
      if (stored.database != &database) continue;
      if (own.empty()) cause = stored.event;
      own.insert(stored.event.id);
    }
    if (own.empty() && !events.empty()) return;
    for (const auto& part : decisions_.of(saga_id).at(pass).parts(pass.until, own))
      runtime::say_act(transaction, {database.participant.name, ""}, {.cause = cause},
                       std::string(runtime::erase_action) + pass.reference, hand_, now, &part);
  }

  [[nodiscard]] std::ptrdiff_t sagas_in_other_archives() const {
    std::set<std::string> ids;
    for (const auto& person : people_)
      for (const auto& entry : person.sagas()) ids.insert(entry.first);
    return std::ranges::count_if(archived_references(deployment_, ids, evidence_.people),
                                 [this](const auto& saga) { return archives_.rest_of(saga.first, {}).empty(); });
  }

  /// Returns false if values may remain.
  [[nodiscard]] bool conclude() const {
    deployment_.print("This command does not reach:");
    deployment_.print("  backups, and old row versions, WAL and NATS files until the servers reuse their space");
    deployment_.print("  exported files: case files, NDJSON, and archives that are not given with --archive");
    if (const auto sagas = sagas_in_other_archives(); sagas > 0)
      deployment_.print("    retention has moved " + std::to_string(sagas) +
                        " of these sagas to such archives; if you keep them, repeat this with --archive FOLDER");
    deployment_.print("  the services' own tables, the names of their resources, and what they log themselves");
    deployment_.print("  the systems that steps have called");
    for (const auto& subject : outside_subjects_)
      deployment_.print("  the messages of external services on " + subject);
    const auto nearby = unassigned_nearby();
    const auto elsewhere = unassigned_elsewhere();
    if (!request_.no_saga && (!nearby.empty() || !elsewhere.empty())) {
      print_unassigned("Sagas with DIRECT values that may be this person's or somebody else's:", nearby, SIZE_MAX);
      print_unassigned("Sagas that lead to DIRECT values and refer to nobody, but may be this person's:", elsewhere,
                       10);
      deployment_.print(
          std::string(deployment_.options.apply ? "The erasure may be incomplete." : "Nothing was changed.") +
          " Look the person up in your own records. Repeat this command with --saga ID_OR_KEY for each of these sagas "
          "whose listed values are theirs, or with --no-saga if there is none.");
      return false;
    }
    const auto is_unknown = [](const PersonSearch& person) { return person.sagas().contains(PersonSearch::no_saga); };
    if (std::ranges::any_of(people_, is_unknown)) {
      deployment_.print("No saga has a reference that is listed above with `sagas: 0`. Check its spelling.");
      return false;
    }
    deployment_.print(deployment_.options.apply ? "The values are erased."
                                                : "Nothing was changed. Repeat with --apply to erase this.");
    return true;
  }

  const Deployment& deployment_;
  const ErasureRequest& request_;
  const runtime::Hand& hand_;
  erasure::PersonalValues values_;
  erasure::Decisions decisions_;
  const ArchiveFiles archives_;
  Evidence evidence_;
  std::list<PersonSearch> people_;
  TimePoint until_;                                      ///< the start of this round
  std::map<const PersonSearch*, erasure::Pass> passes_;  ///< of this round
  std::map<std::pair<const PersonSearch*, std::string>, erasure::Decision> last_decided_;
  std::map<std::string, erasure::RowCounts> counts_;  ///< by participant
  std::set<std::string> outside_subjects_;
};

/// The search would miss the sagas that refer to a person only in such a field.
bool can_read_all_references(const Deployment& deployment) {
  std::set<std::string> fields;
  const auto check = [&](const std::string& type) {
    fields.merge(erasure::unreadable_references(deployment.options.types->FindMessageTypeByName(type)));
  };
  for (const auto& entry : deployment.model.events) check(entry.first);
  for (const auto& participant : deployment.model.participants)
    for (const auto& step : participant.steps) check(step.input);
  for (const auto& field : fields)
    deployment.print(field +
                     " is a message with the mark INDIRECT; move the mark to the field in it that names the person");
  if (!fields.empty()) deployment.print("Nothing was erased. A corrected copy of the contracts will do.");
  return fields.empty();
}

}  // namespace

bool erase(const contract::Model& model, const recover::Options& options, const ErasureRequest& request,
           const runtime::Hand& hand, std::ostream& out) {
  if (options.apply) runtime::check(hand);
  const Deployment deployment(model, options, out);
  require_all_databases(deployment);
  if (!can_read_all_references(deployment)) return false;
  std::optional<recover::RemovalLock> lock;  // before the archives are opened, which another command may be writing
  if (options.apply) lock.emplace(deployment);
  return EraseCommand(deployment, request, hand).run();
}

}  // namespace quadrille::lifecycle
