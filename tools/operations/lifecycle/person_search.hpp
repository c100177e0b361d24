#pragma once

#include "operations/lifecycle/assessment.hpp"

namespace quadrille::lifecycle {

/// Searches the databases for the events, commands and calls that refer to one person, and assesses their sagas.
class PersonSearch {
 public:
  /// Stands in for the sagas of a person who has none left.
  static constexpr const char* no_saga = "(no saga)";

  /// Throws Error(stop) if no event or command has the field with the mark INDIRECT.
  PersonSearch(Evidence& evidence, erasure::Reference reference);

  /// Searches what was recorded since the last call, and reads all sagas again.
  void update();
  /// Includes the event's saga from the next update on if the event refers to the person.
  void consider(const Event& event);
  /// Counts the saga's undecided values as the person's from the next update on.
  void claim(const std::string& saga_id);

  [[nodiscard]] const erasure::Reference& reference() const { return reference_; }
  [[nodiscard]] const Assessment& assessment() const { return *assessment_; }
  [[nodiscard]] const StoredSagas& sagas() const { return sagas_; }
  /// One sentence for each saga in flight, and each pending message of the person that cannot be rewritten.
  [[nodiscard]] Texts obstacles();

 private:
  void search_events(const Database& database);
  void search_commands(const Database& database);
  /// Returns true if it finds further sagas.
  bool search_records(const Database& database);

  Evidence& evidence_;
  const Deployment& deployment_;
  erasure::PersonalValues& values_;
  const erasure::Reference reference_;
  Texts other_types_;                              ///< of the events that lack the reference field
  std::map<std::string, std::uint64_t> searched_;  ///< position, by participant
  std::set<std::string> ids_;
  std::set<std::string> claimed_;
  std::unique_ptr<Assessment> assessment_;
  StoredSagas sagas_;
};

}  // namespace quadrille::lifecycle
