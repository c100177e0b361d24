#pragma once

#include "quadrille/error.hpp"
#include "quadrille/fields.hpp"
#include "quadrille/step.hpp"
#include "quadrille/upcast.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <concepts>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// What generated code stands on. A service author derives from the generated class and never names these.
namespace quadrille {

/// The state of one aggregate, folded from its events, behind a wall without templates.
class Aggregate {
 public:
  virtual ~Aggregate() = default;
  /// Takes in one recorded event of its stream. Throws Error(park) for one that no step of its contract says, and none
  /// once said (`option deprecated = true`).
  virtual void apply(const google::protobuf::Message& event) = 0;
  /// What the bytes of snapshot() depend on; empty where the state cannot be stored.
  [[nodiscard]] virtual std::string shape() const { return {}; }
  [[nodiscard]] virtual std::string snapshot() const { return {}; }
  /// Takes the place of all events up to that snapshot().
  virtual void restore(const std::string&) {}
  /// Lists the state's fields for the debugger. Returns false if its type cannot.
  virtual bool describe(Fields&) const { return false; }
};

/// `state.apply(event)` exists: a state must take in every event its participant may record.
template <class State, class Event>
concept Applies = requires(State& state, const Event& event) {
  state.apply(event);
};

/// A state that can be stored: `snapshot()` puts all of it into a message of the author's own, `restore(message)` takes
/// it back. Then a stream of a hundred thousand events is loaded as quickly as one of a hundred. What was stored is of
/// no use any more once the contract or the message has changed; where it is apply() alone that did, the state says so
/// by a new number: `static constexpr int snapshot_revision = 2;`.
template <class State>
concept Storable = requires(const State& state, State& other) {
  requires std::derived_from<std::remove_cvref_t<decltype(state.snapshot())>, google::protobuf::Message>;
  other.restore(state.snapshot());
};

namespace detail {

/// The definition of a message, and of each message and enum that its fields use at any depth.
inline std::string full_definition(const google::protobuf::Descriptor& root) {
  std::string text;
  std::vector<const google::protobuf::Descriptor*> types{&root};
  const auto is_listed = [&](const auto* type) { return std::ranges::count(types, type) > 0; };
  const auto add = [&](const auto* type) {  // a message's definition includes the types that are declared in it
    if (type != nullptr && !is_listed(type->containing_type())) text += type->DebugString();
  };
  add(&root);
  for (std::size_t next = 0; next < types.size(); ++next)
    for (int i = 0; i < types[next]->field_count(); ++i) {
      const auto& field = *types[next]->field(i);
      add(field.enum_type());
      if (field.message_type() != nullptr && !is_listed(field.message_type()))
        add(types.emplace_back(field.message_type()));
    }
  return text;
}

}  // namespace detail

template <std::default_initializable State, class... Events>
class AggregateOf final : public Aggregate {
 public:
  [[nodiscard]] const State& state() const { return state_; }

  void apply(const google::protobuf::Message& event) override {
    if (!(apply_if<Events>(event) || ...))
      throw Error(Disposition::park,
                  "an aggregate's stream contains " + std::string(event.GetTypeName()) +
                      ", which no step of this program's contract emits: was it built with an older one? Keep an event "
                      "that is no longer emitted in the contract, with `option deprecated = true`",
                  ReasonClass::contract);
  }
  [[nodiscard]] std::string shape() const override {
    if constexpr (Storable<State>) {
      auto text = detail::full_definition(*Stored<State>::descriptor());
      if constexpr (requires { State::snapshot_revision; }) text += std::to_string(State::snapshot_revision);
      return text;
    }
    return {};
  }
  [[nodiscard]] std::string snapshot() const override {
    if constexpr (Storable<State>) return state_.snapshot().SerializeAsString();
    return {};
  }
  void restore(const std::string& bytes) override {
    if constexpr (Storable<State>) {
      Stored<State> stored;
      if (!stored.ParseFromString(bytes))
        throw Error(Disposition::stop, "a stored " + std::string(stored.GetTypeName()) +
                                           " cannot be read; remove it from quadrille.snapshots");
      state_.restore(stored);
    }
  }
  bool describe([[maybe_unused]] Fields& fields) const override {
    if constexpr (Describable<State> || std::derived_from<State, google::protobuf::Message>)
      fields.add("", state_);
    else if constexpr (Storable<State>)
      fields.add("", state_.snapshot());
    else
      return std::is_empty_v<State>;
    return true;
  }

 private:
  template <Storable Of>
  using Stored = std::remove_cvref_t<decltype(std::declval<const Of&>().snapshot())>;

  template <class Event>
  bool apply_if(const google::protobuf::Message& event) {
    static_assert(Applies<State, Event>,
                  "the state needs `void apply(const Event&)` for every event its participant records");
    if (event.GetDescriptor() != Event::descriptor()) return false;
    if constexpr (Applies<State, Event>) state_.apply(static_cast<const Event&>(event));  // one error, not two
    return true;
  }

  State state_;
};

/// A participant as the runtime sees it. Implemented by generated code. The steps of one object are called by several
/// threads, never two at a time for one aggregate's version: keep no state in it but what is itself thread-safe.
class Participant {
 public:
  virtual ~Participant() = default;
  [[nodiscard]] virtual const google::protobuf::ServiceDescriptor& contract() const = 0;
  /// Of the contract this code was generated from; compared with the linked descriptors at start.
  [[nodiscard]] virtual std::string_view fingerprint() const = 0;
  [[nodiscard]] virtual std::unique_ptr<Aggregate> new_aggregate() const = 0;
  /// Runs the step of that index in the contract.
  [[nodiscard]] virtual std::unique_ptr<google::protobuf::Message> handle(int step_index,
                                                                          const google::protobuf::Message& trigger,
                                                                          const Aggregate& aggregate, Step& step) = 0;
  /// Override to register how events of old are read (upcast.hpp). Asked once, at start.
  virtual void upcasters(Upcasters&) const {}

  /// @cond
  /// The steps whose reader its class overrides; see detail::inspected().
  std::vector<std::string> quadrille_readers;
  /// @endcond
};

namespace detail {
/// Does not compile if the class leaves out a step of its contract.
template <class Service>
constexpr void require_steps() {
  if constexpr (requires { Service::template RequireStepsOf<Service>(); }) Service::template RequireStepsOf<Service>();
}

/// Notes what only the participant's own type can tell.
template <class Service>
Service& inspected(Service& participant) {
  require_steps<Service>();
  if constexpr (requires { Service::template ReadersOf<Service>(); })
    participant.quadrille_readers = Service::template ReadersOf<Service>();
  return participant;
}

class StepsBase;
/// A program's own class that derives from a class in a generated `*.steps.hpp`.
template <class Service>
concept ImplementsSteps = std::is_base_of_v<StepsBase, Service> && !std::same_as<Service, typename Service::Generated>;

/// Calls a step's function, and returns its outcome message. Null if the function returns void.
template <class Function>
Outcome boxed_result(const Function& function) {
  if constexpr (std::is_void_v<decltype(function())>) {
    return function(), nullptr;
  } else if constexpr (std::derived_from<decltype(function()), google::protobuf::Message>) {
    return Outcome(new decltype(function())(function()));  // std::make_unique would instantiate a pointer class per type
  } else {
    return boxed_result([&] { return function().outcome(); });
  }
}
}  // namespace detail

/// Moves an outcome to where the runtime can hold it.
template <class Outcome>
[[nodiscard]] std::unique_ptr<google::protobuf::Message> boxed(Outcome outcome) {
  return std::unique_ptr<google::protobuf::Message>(new Outcome(std::move(outcome)));
}

}  // namespace quadrille
