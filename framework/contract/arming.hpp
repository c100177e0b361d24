#pragma once

#include "contract/model.hpp"

/// What arms a timer. Its option `armed_by` names a step of its participant, or else an event that such a step emits.
namespace quadrille::contract {

/// The full name of the event in `armed_by`. Empty if the option names a step, or if `timer` is no timer step.
[[nodiscard]] std::string named_arming_event(const Participant& participant, const Step& timer);

/// The step in `armed_by`, or the steps that emit the event in it.
[[nodiscard]] std::vector<const Step*> arming_steps(const Participant& participant, const Step& timer);

/// The event in `armed_by`, or all events of the step in it. ends_wait() says which of the latter arm nothing.
[[nodiscard]] std::vector<std::string> arming_events(const Participant& participant, const Step& timer);

/// The timer's event triggers the step.
[[nodiscard]] bool repeats_step(const Step& timer, const Step& step);

/// The event is the "not yet" of a poll: a timer names it in `armed_by`, and repeats the step that has emitted it.
[[nodiscard]] bool continues_poll(const Participant& participant, const Step& step, const std::string& event);

/// The step has chosen this event instead of one that continues its poll.
[[nodiscard]] bool ends_poll(const Participant& participant, const Step& step, const std::string& event);

/// The timer that limits the wait of `or_waits` may name the waiting step or its pending event, with the same meaning.
/// The model has the step.
void name_waiting_steps_in_timers(Participant& participant);

/// A timer with an interval decides nothing, and ends with its wait.
[[nodiscard]] std::vector<Fault> endless_timers(const Participant& participant);

/// A rival's events decide against a timer, so one of them cannot also arm it. Call this after the function above.
[[nodiscard]] std::vector<Fault> timers_armed_by_rivals(const Participant& participant);

}  // namespace quadrille::contract
