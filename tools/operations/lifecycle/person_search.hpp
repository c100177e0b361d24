#pragma once

#include "operations/erasure/personal_values.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// Searches the databases for the sagas of one person: those with an event or a command that refers to the person, and
/// the other sagas of aggregates that belong to this person alone.
class PersonSearch {
 public:
  /// Stands in for the sagas of a person who has none left.
  static constexpr const char* no_saga = "(no saga)";

  /// `all` has the references of everybody who is erased at the same time. Throws Error(stop) if no event has the field
  /// with the mark INDIRECT.
  PersonSearch(const Deployment& deployment, erasure::Reference reference, const Texts& all);

  /// Searches what was recorded since the last call, and reads all sagas anew.
  void update();

  [[nodiscard]] erasure::PersonalValues& values() { return values_; }
  [[nodiscard]] const StoredSagas& sagas() const { return sagas_; }
  [[nodiscard]] bool is_archived(const std::string& saga_id) const { return archived_.contains(saga_id); }
  /// One sentence for each saga in flight, and each pending message of the person that cannot be rewritten.
  [[nodiscard]] Texts obstacles();

 private:
  /// Sagas that have worked on the person's aggregates. They count unless they refer to somebody else.
  struct Nearby {
    std::set<std::string> with_events;
    std::set<std::string> with_calls;
  };

  void search_events(const Database& database);
  /// Returns the keys of the aggregates that belong to this person alone.
  std::set<std::string> search_own_aggregates(const Database& database, Nearby& nearby);
  void search_commands(const Database& database, const std::set<std::string>& own_keys, Nearby& nearby);
  void add_sagas(const Nearby& nearby);

  const Deployment& deployment_;
  erasure::PersonalValues values_;
  Texts other_types_;                              ///< of the events that lack the reference field
  std::map<std::string, std::uint64_t> searched_;  ///< position, by participant
  std::set<std::string> ids_;
  std::set<std::string> archived_;
  std::map<const Database*, std::set<StreamName>> referring_streams_;
  StoredSagas sagas_;
};

}  // namespace quadrille::lifecycle
