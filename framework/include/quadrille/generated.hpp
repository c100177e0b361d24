#pragma once

#include "quadrille/history.hpp"
#include "quadrille/outside.hpp"
#include "quadrille/step.hpp"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

/// @cond
/// What the generated function of a step does before it calls the author's.
namespace quadrille::detail {

template <class State>
inline constexpr bool is_own_state = true;
template <class... Events>
inline constexpr bool is_own_state<EventHistory<Events...>> = false;

[[noreturn]] inline void step_is_missing(const std::string& rpc) {
  throw Error(Disposition::stop, "step " + rpc + " has no code; override one of its functions");
}

/// The first event of each of the outcome's groups, with the trigger's fields of the same name and type. The fields
/// that `left_empty` names are not copied. An event of `left_open` is chosen only if its group has no other.
template <class Outcome, bool is_event>
Outcome first_outcome(const google::protobuf::Message& trigger, std::initializer_list<std::string_view> left_empty = {},
                      std::initializer_list<std::string_view> left_open = {}) {
  const auto skips = [&](const google::protobuf::FieldDescriptor& source,
                         const google::protobuf::FieldDescriptor& target) {
    return !same_type(source, target) || std::ranges::count(left_empty, std::string(target.name())) > 0;
  };
  Outcome outcome;
  if (is_event) copy_with_member(trigger, outcome, skips);
  const auto& type = *Outcome::descriptor();
  for (int i = 0; !is_event && i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    const auto* choice = field->real_containing_oneof();
    // Nothing is the only member without fields. An event takes its place, so that the saga goes on.
    const auto* chosen =
        choice == nullptr ? nullptr : outcome.GetReflection()->GetOneofFieldDescriptor(outcome, choice);
    if (!field->is_repeated() && (chosen == nullptr || chosen->message_type()->field_count() == 0 ||
                                  std::ranges::count(left_open, std::string(chosen->message_type()->name())) > 0))
      copy_with_member(trigger, *outcome.GetReflection()->MutableMessage(&outcome, field), skips);
  }
  return outcome;
}

/// Runs a compensation whose step has recorded no success, if one of that step's calls stands. Reads of an
/// own state cannot be observed, so a function that takes one counts as having read the missing event.
template <class Code>
void undo_calls(Step& step, const Code& code, bool has_own_state = false) {
  if (!step.undoes_calls()) return;
  step.admission().must_ask_for_calls = true;
  has_read_missing_event = has_own_state;
  try {
    code();
  } catch (const Admission::IgnoresCalls&) {
    return;
  } catch (const std::logic_error&) {  // it has looked for a row or a field that only a success has
    if (!step.admission().must_ask_for_calls) throw;
  }
}

template <class Event>
Event parsed_event(const std::string& bytes) {
  Event event;
  if (!event.ParseFromString(bytes))
    throw Error(Disposition::park, "cannot read a stored " + std::string(event.GetTypeName()), ReasonClass::contract);
  return event;
}

/// Calls `code` for each event to undo, newest first. `folds`: the participant has a state of its own, which would
/// miss all results but the one that is recorded.
template <class Event, class Code>
void undo_each(Step& step, bool folds, const Code& code) {
  auto& admission = step.admission();
  if (admission.verdict() == Admission::Verdict::nothing_to_undo) {
    has_read_missing_event = true;
    return code(Event());
  }
  const auto events = admission.events();
  if (folds && events.size() > 1)
    throw Error(Disposition::park,
                "the compensation undoes " + std::to_string(events.size()) + " events " +
                    std::string(Event::descriptor()->name()) +
                    ", but records one result for the state; let it take its trigger, the Step and the state instead",
                ReasonClass::contract);
  for (auto index = events.size(); index-- > 0;) {
    admission.select(index);
    code(parsed_event<Event>(events[index]));
  }
}

/// The results of one compensation for several events. Only one is recorded, so all have to choose the same events.
class UndoResults {
 public:
  template <class Result>
  Result add(Result result) {
    if constexpr (std::is_base_of_v<google::protobuf::Message, Result>)
      compare(result);
    else
      compare(result.outcome());
    return result;
  }

 private:
  void compare(const google::protobuf::Message& outcome) {
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    outcome.GetReflection()->ListFields(outcome, &fields);
    if (chosen_.value_or(fields) != fields)
      throw Error(Disposition::park,
                  "the compensation returned different events for the events that it undoes, but records one result; "
                  "throw an exception to try all of them again, or trigger it once for each item",
                  ReasonClass::contract);
    chosen_ = fields;
  }

  std::optional<std::vector<const google::protobuf::FieldDescriptor*>> chosen_;
};

/// Well-formed if the member function has that signature, and belongs to `Class` if that is given.
template <class Signature, class Class>
void has_signature(Signature Class::*);

}  // namespace quadrille::detail
/// @endcond
