#pragma once

#include "quadrille/from.hpp"
#include "quadrille/history.hpp"
#include "quadrille/participant.hpp"
#include "quadrille/reader.hpp"
#include "quadrille/result.hpp"
#include "quadrille/routes.hpp"
#include "quadrille/run.hpp"

#include <type_traits>
#include <vector>

/// @cond
/// What the classes in a generated `*.steps.hpp` are made of.
namespace quadrille::detail {

struct StepInput {
  const google::protobuf::Message& trigger;
  const google::protobuf::Message* undone;
  const Aggregate& aggregate;
  Step& step;
};

struct TableRow {
  StepEntry entry;
  Outcome (*call)(Participant&, Signature, const StepInput&) = nullptr;  ///< null for a step without code
  /// Set for a step that finishes another one.
  void (*withdraw)(Participant&, const google::protobuf::Message& pending, Step&) = nullptr;
  Meaning (*read)(Participant&, const google::protobuf::Message& command, Reader&) = nullptr;
};
using StepTable = std::vector<TableRow>;

/// Passes each step to the runtime, which applies the rules and calls the step's function.
class StepsBase : public Participant, public Routes {
 public:
  using Step = quadrille::Step;

  Outcome handle(int step_index, const google::protobuf::Message& trigger, const Aggregate& aggregate,
                 Step& step) final {
    const auto& row = step_table().at(static_cast<std::size_t>(step_index));
    const auto call = [&](Signature signature, const google::protobuf::Message* undone) {
      return row.call(*this, signature, {trigger, undone, aggregate, step});
    };
    const auto undo = [&](int index, Signature signature, const google::protobuf::Message& cause,
                          const google::protobuf::Message& undone) {
      const auto& other = step_table().at(static_cast<std::size_t>(index));
      if (other.entry.undone != nullptr) return other.call(*this, signature, {cause, &undone, aggregate, step});
      NoCode(step);
      return Outcome();
    };
    const auto withdraw = [&](int index, const google::protobuf::Message& pending) {
      step_table().at(static_cast<std::size_t>(index)).withdraw(*this, pending, step);
    };
    const auto read = [&] {
      Reader reader(step);
      return row.read(*this, trigger, reader);
    };
    StepCode code{.undo = std::cref(undo), .withdraw = std::cref(withdraw)};
    if (row.call != nullptr) code.call = std::cref(call);
    if (row.read != nullptr) code.read = std::cref(read);
    return runtime_of(step).step_runner().run(row.entry, trigger, step, code);
  }

 protected:
  /// In the order of the contract's rpcs.
  [[nodiscard]] virtual const StepTable& step_table() const = 0;
  void default_routes(Edge&) const override {}

  /// The body of a function that the participant's class does not override.
  static AlreadyRecorded NoCode(Step& step) {
    runtime_of(step).step_runner().note_no_code();
    return {};
  }
  static Meaning NoReader(Reader& reader) {
    NoCode(reader.step_);
    return {};
  }

  template <class Folded>
  static std::unique_ptr<Aggregate> NewAggregate() {
    return std::unique_ptr<Aggregate>(new Folded());  // std::make_unique would instantiate a pointer class per type
  }

  /// Refers to a message of the service's file, or the linker would drop the file.
  template <class Message>
  static const google::protobuf::ServiceDescriptor& ServiceOf(const char* name) {
    return *Message::descriptor()->file()->FindServiceByName(name);
  }
};

/// Makes the rows of a table for the generated class `Self`.
template <class Self>
struct Rows {
  template <class Output>
  static TableRow without_code(std::vector<std::string_view> left_empty = {}, std::string_view reason = {}) {
    return {{&Output::default_instance(), nullptr, is_own_state<typename Self::State>, std::move(left_empty), reason}};
  }

  /// `Function` is a lambda that passes its arguments to the step's overloads.
  template <class Output, class Trigger, class Undone = void, class Function>
  static TableRow with_code(Function, std::vector<std::string_view> left_empty = {}) {
    auto row = without_code<Output>(std::move(left_empty));
    if constexpr (!std::is_void_v<Undone>) row.entry.undone = &Undone::default_instance();
    row.call = [](Participant& self, Signature signature, const StepInput& in) {
      const auto call = [&](auto&... arguments) {
        return boxed_result([&] { return Function()(static_cast<Self&>(self), arguments...); });
      };
      const auto& trigger = static_cast<const Trigger&>(in.trigger);
      if constexpr (!std::is_void_v<Undone>) {
        const auto* undone = static_cast<const Undone*>(in.undone);
        if (signature == Signature::undone) return call(*undone, in.step);
        if (signature == Signature::undone_and_trigger) return call(*undone, in.step, trigger);
      }
      if (signature == Signature::trigger) return call(trigger, in.step);
      return call(trigger, in.step, static_cast<const typename Self::Folded&>(in.aggregate).state());
    };
    return row;
  }

  template <class Command, class Function>
  static TableRow reading(Function, TableRow row) {
    row.read = [](Participant& self, const google::protobuf::Message& command, Reader& reader) {
      return Function()(static_cast<Self&>(self), static_cast<const Command&>(command), reader);
    };
    return row;
  }

  template <class Pending, class Function>
  static TableRow withdrawing(Function, TableRow row) {
    row.withdraw = [](Participant& self, const google::protobuf::Message& pending, Step& step) {
      Function()(static_cast<Self&>(self), static_cast<const Pending&>(pending), step);
    };
    return row;
  }
};

/// Callable with an overload set that has a member function with these parameters. Returns that function's class.
template <class... Parameters>
struct Takes {
  template <class Return, class Class>
  Class* operator()(Return (Class::*)(Parameters...)) const;
};

/// Inspects the functions of one name in a participant's class. `Overloads` passes them to a Takes.
template <class Base, class Overloads, bool is_one_public_function, class Trigger, class Undone = Trigger>
struct StepCheck {
  template <class... Parameters>
  static constexpr bool inherits = std::is_invocable_r_v<Base**, Overloads, Takes<Parameters...>>;
  template <class... Parameters>
  static constexpr bool overrides = std::is_invocable_v<Overloads, Takes<Parameters...>> && !inherits<Parameters...>;

  using State = typename Base::State;
  /// The compiler reports by itself an override of a function that returns a type in quadrille::repair.
  static constexpr bool has_override =
      overrides<const Trigger&, Step&> || overrides<const Trigger&, Step&, const State&> ||
      overrides<const Trigger&, const State&, Step&> || overrides<const Undone&, Step&, const State&> ||
      overrides<const Undone&, Step&> || overrides<const Undone&, Step&, const Trigger&>;
  /// A private function cannot be inspected.
  static constexpr bool has_code = has_override || (!is_one_public_function && !inherits<const Trigger&, Step&>);
  static constexpr bool has_no_other_code = has_override || !is_one_public_function;
};

}  // namespace quadrille::detail

/// The return types of functions that must not be overridden. The compiler's error about an override shows their name.
namespace quadrille::repair {
struct Put_the_Step_before_the_State {};
struct Take_the_trigger_instead_of_the_undone_event_to_get_the_State {};
struct Declare_the_kind_of_this_step_in_the_contract {};
struct Add_kind_RETRIABLE_to_this_step_in_the_contract {};
struct Replace_the_saga_timeout_by_what_quadrille_expand_prints {};
struct Remove_passes_on_from_this_step_in_the_contract {};
}  // namespace quadrille::repair

#define QUADRILLE_STEP_CHECK(function, ...)                                                                            \
  ::quadrille::detail::StepCheck<Generated,                                                                            \
                                 decltype([]<class Takes, class Class = Service>(                                      \
                                              Takes takes) -> decltype(takes(&Class::function))* { return nullptr; }), \
                                 requires { &Service::function; }, __VA_ARGS__>
/// Whether the class `Service` overrides a function of this step, and whether it leaves a step without code alone.
#define QUADRILLE_HAS_CODE(function, ...) QUADRILLE_STEP_CHECK(function, __VA_ARGS__)::has_code
#define QUADRILLE_HAS_NO_CODE(function, ...) QUADRILLE_STEP_CHECK(function, __VA_ARGS__)::has_no_other_code

/// Whether the class `Service` overrides the reader of this command. A private override cannot be inspected, and
/// counts.
#define QUADRILLE_HAS_READER(function, Command) \
  !requires { requires std::is_same_v<decltype(&Service::function), Meaning (Generated::*)(const Command&, Reader&)>; }

/// These declare signatures that would look right, so that the compiler rejects an override with the repair.
#define QUADRILLE_REJECT_STATE_FIRST(function, Trigger)                                                      \
  virtual ::quadrille::repair::Put_the_Step_before_the_State function(const Trigger&, const State&, Step&) { \
    return {};                                                                                               \
  }
#define QUADRILLE_REJECT_UNDONE_WITH_STATE(function, Undone)                                           \
  virtual ::quadrille::repair::Take_the_trigger_instead_of_the_undone_event_to_get_the_State function( \
      const Undone&, Step&, const State&) {                                                            \
    return {};                                                                                         \
  }
#define QUADRILLE_REJECT_CODE(function, Event, Repair)                                           \
  virtual ::quadrille::repair::Repair function(const Event&, Step&) { return {}; }               \
  virtual ::quadrille::repair::Repair function(const Event&, Step&, const State&) { return {}; } \
  virtual ::quadrille::repair::Repair function(const Event&, const State&, Step&) { return {}; }
/// @endcond
