#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/lifecycle/archive_files.hpp"
#include "operations/lifecycle/surroundings.hpp"
#include "operations/lifecycle/unassigned_sagas.hpp"

namespace quadrille::lifecycle {

/// What the assessments of one command share.
struct Evidence {
  const Deployment& deployment;
  erasure::PersonalValues& values;
  const erasure::Decisions& decisions;
  const ArchiveFiles& archives;
  erasure::References people;  ///< everybody who is erased with this command
  /// By event id, as first read. A later pass thus recognizes a new copy of a value that is erased by then.
  std::map<std::string, erasure::Contents> contents{};
  /// By event id, the values that an interrupted command has erased.
  std::map<std::string, std::vector<erasure::PersonalValue>> erased{};
  UnassignedSagas of_expired_commands{};

  [[nodiscard]] std::set<std::string> fields() const;
};

/// Loads the sagas of a person and those around them, and judges their values.
class Assessment {
 public:
  /// Starts from the sagas that are known to concern the person.
  Assessment(Evidence& evidence, std::string person, std::set<std::string> known, std::set<std::string> claimed);

  /// The sagas that refer to the person or have a value to erase.
  [[nodiscard]] StoredSagas sagas() const;
  /// The events of one of these sagas, followed by those that only the archives have.
  [[nodiscard]] std::vector<const StoredEvent*> all_events_of(const std::string& saga_id) const;
  [[nodiscard]] const UnassignedSagas& unassigned() const { return unassigned_; }
  [[nodiscard]] erasure::Decision decision(const std::string& saga_id) const;
  /// The distinctive values to erase, except those that stay elsewhere in these sagas.
  [[nodiscard]] std::set<std::string> texts() const;
  struct Keys {
    std::set<std::string> all;     ///< of the aggregates that have a value to erase or refer to the person
    std::set<std::string> own;     ///< those that refer to the person
    std::set<std::string> shared;  ///< those that are shared
  };
  [[nodiscard]] Keys keys_in(const Database& database) const;
  [[nodiscard]] bool is_known(const std::string& saga_id) const { return known_.contains(saga_id); }
  [[nodiscard]] bool is_claimed(const std::string& saga_id) const { return claimed_.contains(saga_id); }

 private:
  /// Returns false if all were loaded before.
  bool load(std::set<std::string> ids);
  const erasure::Contents& contents_of(const Event& event, bool is_archived);
  void evaluate();
  /// The sagas that can tell whose the values of the concerned sagas are.
  std::set<std::string> sources();
  /// The sagas that may have copied these values, or continue the person's shared aggregates.
  std::set<std::string> followers();
  [[nodiscard]] bool is_concerned(const std::string& saga_id) const;

  Evidence& evidence_;
  const std::string person_;
  std::set<std::string> involved_;
  const std::set<std::string> known_;
  std::set<std::string> claimed_;
  StoredSagas loaded_;
  StoredSagas archived_;
  std::vector<erasure::PersonalEvent> events_;
  std::vector<const StoredEvent*> stored_;                   ///< in the order of events_
  std::map<std::string, std::vector<std::size_t>> by_saga_;  ///< indexes into these
  std::map<std::string, erasure::References> commands_;      ///< by saga id
  std::map<std::string, erasure::Places> in_question_;       ///< by event id
  erasure::Referents referents_;
  erasure::Verdicts verdicts_;
  UnassignedSagas unassigned_;
  std::set<std::string> opened_;                 ///< the aggregates whose history was read
  std::map<std::string, SharedHistory> shared_;  ///< by aggregate
};

}  // namespace quadrille::lifecycle
