#pragma once

#include "ports/store.hpp"
#include "runtime/steps/part.hpp"

#include <array>
#include <optional>

/// Copies of events for external services (`publish_to`). They wait among the pending messages, under a consumer name
/// of their own, so that they keep the order of their stream and the operator tools apply to them.
namespace quadrille::runtime {

[[nodiscard]] inline std::string export_queue(const std::string& participant) { return participant + "/exports"; }
/// Stored webhooks wait there too; see NoticeIntake.
[[nodiscard]] inline std::string notice_queue(const std::string& participant) { return participant + "/notices"; }
/// The consumer names of a participant's pending messages.
[[nodiscard]] inline std::array<std::string, 4> queues_of(const std::string& participant) {
  return {participant, export_queue(participant), notice_queue(participant), timer_queue};
}

/// The `Nats-Msg-Id` of an event's copy.
[[nodiscard]] inline std::string export_id(const Event& event) { return event.id + "-out"; }
/// The id of the row that reports that the broker rejects the event itself.
[[nodiscard]] inline std::string rejection_id(const Event& event) { return event.id + "-rejected"; }
/// The copy of an event whose type has `publish_to`.
[[nodiscard]] Message export_of(const contract::EventType& type, const Event& event,
                                const google::protobuf::Message& content);
/// The same for any recorded event; empty if this contract gives it no copy.
[[nodiscard]] std::optional<Message> export_of(const Part& part, const Event& event);

/// The row of the export queue for an event. With no copy, it only reports that the broker rejects the event.
[[nodiscard]] WaitingMessage export_row(const Event& event, const std::optional<Message>& copy);
/// The copy in such a row.
[[nodiscard]] std::optional<Message> copy_in(const WaitingMessage& row);

}  // namespace quadrille::runtime
