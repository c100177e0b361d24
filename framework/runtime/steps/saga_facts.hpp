#pragma once

#include "history/rules.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/step_database.hpp"

namespace quadrille::runtime {

/// The events of one aggregate that the rules look at, by saga. It is filled while the aggregate is folded. What a
/// snapshot has skipped, or what it has dropped to stay small, is read from the database when a step needs it.
class SagaFacts {
 public:
  using Facts = std::vector<history::Fact>;

  /// `message` is the event, or what an upcaster has made of it.
  void add(const Part& part, const Event& event, const google::protobuf::Message& message);
  /// The aggregate continues from a snapshot of this version.
  void skip_to(std::uint64_t version);
  /// Drops all sagas if they are many or large. All events up to `version`, the aggregate's, must be committed.
  void trim(std::uint64_t version);
  /// An estimate of the aggregate's memory: its facts, and a state that holds two of its largest events.
  [[nodiscard]] std::size_t aggregate_bytes() const { return bytes_ + 2 * largest_event_; }

  [[nodiscard]] const Facts& of_saga(const Part& part, StepDatabase& database, const std::string& key,
                                     const std::string& saga_id);
  /// After of_saga(): the type of an event of the saga that no step emits any more and no upcaster converts, if any.
  [[nodiscard]] std::string retired_event(const std::string& saga_id) const {
    const auto saga = sagas_.find(saga_id);
    return saga == sagas_.end() ? "" : saga->second.retired_event;
  }
  /// The facts of all sagas since the last one that started after an end, for a test that knows no saga ids.
  [[nodiscard]] Facts of_latest_story() const;
  /// The types among the facts of all sagas.
  [[nodiscard]] const std::set<const contract::EventType*>& types(const Part& part, StepDatabase& database,
                                                                  const std::string& key);

 private:
  struct Saga {
    Facts facts;
    bool is_complete = false;
    std::string retired_event;
  };
  std::map<std::string, Saga> sagas_;
  std::set<const contract::EventType*> types_;
  std::uint64_t missing_until_ = 0;  ///< a version
  std::size_t bytes_ = 0;
  std::size_t largest_event_ = 0;
  bool lacks_types_ = false;
};

/// The stored events of a saga, oldest first.
[[nodiscard]] std::vector<Event> events_of_saga(Transaction& transaction, const std::string& saga_id);
/// The facts among the participant's stored events of a saga that `wanted` selects.
[[nodiscard]] SagaFacts::Facts stored_facts(const Part& part, StepDatabase& database, const std::string& saga_id,
                                            const std::function<bool(const Event&)>& wanted);

}  // namespace quadrille::runtime
