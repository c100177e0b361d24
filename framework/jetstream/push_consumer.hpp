#pragma once

#include "jetstream/ack_subject.hpp"
#include "jetstream/connection.hpp"
#include "jetstream/handles.hpp"
#include "jetstream/mailbox.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace quadrille::jetstream {

/// An ephemeral consumer that delivers a stream without gaps until it breaks. Its owner then creates another one.
///
/// It stands in for the ordered consumer of nats.c, which resets itself on a thread of its own. In 3.4.1 that reset
/// crashes when the connection closes. It also answers flow control on arrival, so a slow reader would buffer the whole
/// stream. This class answers when the reader gets there, which leaves about 32 MB in flight at most.
///
/// The server deletes the consumer a few seconds after its subscription ends, so readers need no right to delete it.
/// Used by one thread.
class PushConsumer {
 public:
  static constexpr std::chrono::seconds heartbeat{1};

  /// Throws Error(retry) if the server does not create the consumer.
  PushConsumer(const Connection& connection, const std::string& stream, const std::string& filter,
               std::uint64_t first_sequence);

  struct Received {
    Msg message;
    AckSubject place;
  };
  /// Waits up to `longest` for the next message. Returns nothing after a control message too.
  [[nodiscard]] std::optional<Received> next(std::chrono::milliseconds longest);

  [[nodiscard]] const std::string& name() const { return name_; }
  /// True after a reconnect or a lost message. Nothing more is delivered.
  [[nodiscard]] bool broken() const { return broken_ || generation_ != connection_.generation(); }
  /// How long the last call of next() found the server silent. A server does not announce that it has lost a consumer.
  [[nodiscard]] std::chrono::steady_clock::duration silence() const { return silence_; }
  /// True once a heartbeat has said that nothing more is on the way.
  [[nodiscard]] bool has_been_idle() const { return has_been_idle_; }

 private:
  void handle_control(natsMsg* message);

  const Connection& connection_;
  const std::uint64_t generation_;
  Mailbox mailbox_;
  std::string name_;
  std::uint64_t delivered_ = 0;  ///< the consumer sequence of the last message
  std::chrono::steady_clock::time_point heard_at_;
  std::chrono::steady_clock::duration silence_{};
  bool broken_ = false;
  bool has_been_idle_ = false;
};

}  // namespace quadrille::jetstream
