#pragma once

#include "contract/model.hpp"
#include "ports/store.hpp"

namespace quadrille::recover {

/// Arms and cancels the timers, and stores the correlation values, that the contract implies for one run of a step.
void restore_saga_rows(const contract::Model& model, const contract::Participant& participant,
                       const contract::Step& step, std::span<const Event* const> events, Transaction& transaction);

/// Removes the timer whose run has recorded the event, whether it is armed or pending.
void remove_fired_timer(const contract::Step& step, const Event& event, Transaction& transaction);

/// If only joins consume the event, queues it so that they store it again. A join that has run cannot run twice,
/// because its last event is not queued.
[[nodiscard]] bool restore_arrival(const contract::Participant& participant, const Event& event,
                                   Transaction& transaction);

/// The participant whose event store has the event: its source, or the one that imported it.
[[nodiscard]] std::string recorder_of(const contract::Model& model, const Event& event);

}  // namespace quadrille::recover
