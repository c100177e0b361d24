#pragma once

#include "operations/erasure/ownership.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

[[nodiscard]] erasure::PersonalEvent personal_event(const contract::Model& model, const StoredEvent& stored,
                                                    erasure::Contents contents);

/// The references and owner marks of the sagas' commands, as far as step records have them. A command need not mark
/// the `fields`.
[[nodiscard]] std::map<std::string, erasure::References> references_of_commands(const Deployment& deployment,
                                                                                erasure::PersonalValues& values,
                                                                                const std::set<std::string>& fields,
                                                                                const std::set<std::string>& saga_ids);

/// The ids of the sagas that have events on these aggregates.
[[nodiscard]] std::set<std::string> sagas_on(const Database& database, const std::set<StreamName>& streams);

/// A summary of the history of a shared aggregate. Its sagas are too many to be loaded.
class SharedHistory {
 public:
  SharedHistory(const Deployment& deployment, erasure::PersonalValues& values, const erasure::ErasedPerson& person,
                const StoredEvent& any_event);

  /// Those of the events that start a saga on it. For each field, one reference to somebody else stands for all.
  [[nodiscard]] const erasure::References& references() const { return references_; }
  [[nodiscard]] const std::string& opening_saga() const { return opening_saga_; }
  /// The sagas that start on it without the reference field, or record a value without a clear reference on it.
  [[nodiscard]] const std::set<std::string>& unclear_sagas() const { return unclear_sagas_; }
  /// The first saga that has recorded the value, and the first that has done so with a reference.
  [[nodiscard]] std::set<std::string> sources_of(const std::string& content) const;
  /// The sagas that have recorded the value without a clear reference, or as a part of a longer one.
  [[nodiscard]] std::set<std::string> copies_of(const std::string& content) const;

 private:
  struct Recorders {
    std::string first;
    std::string first_with_reference;
    std::set<std::string> without_reference;
    std::set<std::string> all;
  };
  void add(const Event& event, const erasure::Contents& contents, const erasure::ErasedPerson& person);

  erasure::References references_;
  std::set<std::string> fields_of_others_;
  std::string opening_saga_;
  std::set<std::string> unclear_sagas_;
  std::map<std::string, Recorders> by_content_;
};

}  // namespace quadrille::lifecycle
