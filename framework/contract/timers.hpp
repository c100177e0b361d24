#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// True if the timer's wait is over once `step`, of the same participant, has recorded `event`. The runtime then
/// cancels the timer, or does not arm it.
[[nodiscard]] bool ends_wait(const Model& model, const Step& timer, const Step& step, const EventType& event);

/// The event is in its step's own `continues`, so it lets the step run again and decides nothing. The exception is the
/// success of a pivot, if the pivot has no other success that could be its decision.
[[nodiscard]] bool keeps_waiting(const Model& model, const Step& step, const EventType& event);

/// True if each run of `step` cancels the timers that its earlier runs armed. This holds for the timeout of a wait that
/// only the step's success opens, if a failure has to arm it too: no participant knows whether another one carries the
/// saga on from its failure, but a further run of the step shows that one has.
[[nodiscard]] bool replaces_timer(const Model& model, const Step& timer, const Step& step);

/// The step has the shape of a loop's head: of its alternative triggers, one comes from another participant in the
/// course of the saga.
[[nodiscard]] bool others_may_repeat(const Model& model, const Step& step);

}  // namespace quadrille::contract
