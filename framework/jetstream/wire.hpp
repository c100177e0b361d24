#pragma once

#include "core/event.hpp"
#include "jetstream/handles.hpp"
#include "ports/broker.hpp"

namespace quadrille::jetstream {

/// Copies everything out. nats.c reads headers lazily and not thread-safely: only on the thread that has the message.
[[nodiscard]] Message from_nats(natsMsg* message);
/// nats.c takes the line after an empty value for that value, and loses all headers if the last value is empty.
/// `doubtful` is set if that may have happened. No header of the message may have been read before.
[[nodiscard]] Message from_nats(natsMsg* message, bool& doubtful);
/// Without the detour by a Message. Throws as read_event does.
void event_from_nats(natsMsg* message, Event& event);

[[nodiscard]] Msg to_nats(const Message& message, const char* reply_to = nullptr);

}  // namespace quadrille::jetstream
