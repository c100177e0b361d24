#pragma once

#include "quadrille/from.hpp"
#include "quadrille/history.hpp"
#include "quadrille/outside.hpp"
#include "quadrille/participant.hpp"

#include <string>
#include <type_traits>

/// @cond
/// The adapters through which the classes in a generated `*.quadrille.hpp` reach the runtime's rules. No rule applies
/// if a program implements the Step itself.
namespace quadrille::detail::compat {

[[noreturn]] inline void step_is_missing(const std::string& rpc) {
  throw Error(Disposition::stop, "step " + rpc + " has no code; override one of its functions");
}

/// What a row of the table of steps has. `Undone` is void if the step cannot take an undone event.
template <class Output, class Undone, class State>
StepEntry entry(std::string_view rpc, std::vector<std::string_view> left_empty, std::string_view reason = {}) {
  const google::protobuf::Message* undone = nullptr;
  if constexpr (!std::is_void_v<Undone>) undone = &Undone::default_instance();
  return {&Output::default_instance(), undone, is_own_state<State>, std::move(left_empty), reason, rpc};
}

template <class Output>
Output unboxed(const Outcome& outcome) {
  return outcome ? std::move(static_cast<Output&>(*outcome)) : Output();
}

/// A step without code.
template <class Output>
Output pass_on(const StepEntry& entry, const google::protobuf::Message& trigger, Step& step) {
  if (auto* runner = step.admission().runner) return unboxed<Output>(runner->run(entry, trigger, step, {}));
  auto event = from<Output>(trigger);
  if constexpr (requires { event.set_reason(std::string()); })
    if (!entry.reason.empty()) event.set_reason(std::string(entry.reason));
  return event;
}

/// The older signature in WithRules. `code` calls the one with the trigger and the state.
template <class Output, class Code>
Output with_rules(const StepEntry& entry, const google::protobuf::Message& trigger, Step& step, const Code& code) {
  auto* runner = step.admission().runner;
  if (runner == nullptr) return unboxed<Output>(boxed_result(code));
  const auto call = [&](Signature, const google::protobuf::Message*) { return boxed_result(code); };
  const auto early_run = [&] {
    if (step.undoes_calls()) runner->older().run_early(code, entry.has_own_state);
  };
  return unboxed<Output>(runner->run(entry, trigger, step, {std::cref(call), std::cref(early_run)}));
}

inline bool is_out_of_turn(const Step& step) {
  auto* older = Step::older_functions(step);
  return older != nullptr && older->is_out_of_turn();
}

template <class Output, bool is_event, class Undone, class Code>
Output undo_each(const StepEntry& entry, const google::protobuf::Message& trigger, Step& step, const Code& code) {
  auto* older = Step::older_functions(step);
  if (older == nullptr) return unboxed<Output>(first_outcome(entry, trigger, is_event, {}));
  return unboxed<Output>(older->undo_each(entry, trigger, [&](const google::protobuf::Message& undone) {
    return boxed_result([&] { return code(static_cast<const Undone&>(undone)); });
  }));
}

/// Well-formed if the member function has that signature, and belongs to `Class` if that is given.
template <class Signature, class Class>
void has_signature(Signature Class::*);

}  // namespace quadrille::detail::compat
/// @endcond
