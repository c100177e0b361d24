#pragma once

#include "operations/lifecycle/unassigned_sagas.hpp"

namespace quadrille::lifecycle {

/// Searches the databases for the sagas of one person: those with an event or a command that refers to the person, and
/// the other sagas of aggregates that belong to this person alone.
class PersonSearch {
 public:
  /// Stands in for the sagas of a person who has none left.
  static constexpr const char* no_saga = "(no saga)";

  /// `all` has the references of everybody who is erased at the same time. Throws Error(stop) if no event or command
  /// has the field with the mark INDIRECT.
  PersonSearch(const Deployment& deployment, erasure::Reference reference, const Texts& all);

  /// Searches what was recorded since the last call, and reads all sagas anew.
  void update();
  /// Counts the saga and its values without a reference as the person's from the next update on.
  void assign(const std::string& saga_id);

  [[nodiscard]] erasure::PersonalValues& values() { return values_; }
  [[nodiscard]] const StoredSagas& sagas() const { return sagas_; }
  /// Sagas on aggregates that the person's sagas have used, but that are not known to be this person's alone, and
  /// sagas in which the person is only a guest and values of an unknown owner stay.
  [[nodiscard]] const UnassignedSagas& unassigned() const { return unassigned_; }
  [[nodiscard]] bool is_archived(const std::string& saga_id) const { return archived_.contains(saga_id); }
  /// One sentence for each saga in flight, and each pending message of the person that cannot be rewritten.
  [[nodiscard]] Texts obstacles();

 private:
  using Histories = std::map<StreamName, std::vector<Event>>;

  void learn_values();
  void search_events(const Database& database);
  void search_commands(const Database& database);
  void follow_aggregates();
  /// Adds the other sagas of the person's own aggregates, and puts those of the remaining ones into `nearby`.
  void add_sagas_on(const Database& database, const Histories& histories, StoredSagas& nearby);
  void search_failed_commands(const Database& database);

  const Deployment& deployment_;
  erasure::PersonalValues values_;
  Texts other_types_;                              ///< of the events that lack the reference field
  std::map<std::string, std::uint64_t> searched_;  ///< position, by participant
  std::set<std::string> ids_;
  std::set<std::string> archived_;
  std::map<const Database*, std::set<std::string>> own_keys_;  ///< of this person alone, as in call records
  StoredSagas sagas_;
  UnassignedSagas unassigned_;
};

}  // namespace quadrille::lifecycle
