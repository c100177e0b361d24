#pragma once

#include "quadrille/step.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <type_traits>
#include <utility>
#include <vector>

namespace quadrille {

/// The return type of a step with several possible events. Return one event, `{event, event}` if the step emits several
/// together, with a std::vector for a fan-out, or the outcome message itself.
template <class Outcome, class... Members>
class Result {
 public:
  Result() = default;
  Result(Outcome outcome) : outcome_(std::move(outcome)) {}  // NOLINT(google-explicit-constructor)

  template <class... Events>
    requires(!(std::is_same_v<Events, AlreadyRecorded> || ...))
  Result(Events... events) {  // NOLINT(google-explicit-constructor)
    (put(std::move(events)), ...);
  }

  [[nodiscard]] const Outcome& outcome() const& { return outcome_; }
  [[nodiscard]] Outcome outcome() && { return std::move(outcome_); }

 private:
  template <class Event>
  void put(std::vector<Event> items) {
    for (auto& item : items) put(std::move(item));
  }

  template <class Event>
  void put(Event event) {
    constexpr int fields = (0 + ... + std::is_same_v<Event, Members>);
    static_assert(fields > 0, "this step does not emit that event: add it to the step's outcome in the contract");
    static_assert(fields < 2, "the outcome has two fields of this type: return the outcome message instead");
    if constexpr (fields == 1) {
      int index = 0;
      static_cast<void>(((std::is_same_v<Event, Members> || (++index, false)) || ...));
      const auto* field = Outcome::descriptor()->field(index);
      const auto* reflection = outcome_.GetReflection();
      static_cast<Event&>(field->is_repeated() ? *reflection->AddMessage(&outcome_, field)
                                               : *reflection->MutableMessage(&outcome_, field)) = std::move(event);
    }
  }

  Outcome outcome_;
};

}  // namespace quadrille
