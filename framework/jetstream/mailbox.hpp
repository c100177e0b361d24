#pragma once

#include "jetstream/connection.hpp"
#include "jetstream/handles.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// A refusal comes as an error of the connection, which wakes nobody who waits for an answer.
inline constexpr std::chrono::milliseconds between_looks_at_refusals{50};

/// Hears an address of its own, for answers. Waits by a clock that nobody sets. nats.c's own waits end by the wall
/// clock: where that is set back by a day meanwhile, and no answer comes, a day later.
class Mailbox {
 public:
  explicit Mailbox(const Connection& connection) : Mailbox(connection, {connection.new_inbox()}) {}
  /// Subscribes to these subjects instead. The first one is its address.
  Mailbox(const Connection& connection, const std::vector<std::string>& subjects);

  [[nodiscard]] const std::string& address() const { return address_; }
  /// The next message; null where none comes in time. Throws Error(stop) where the server lets nothing come here.
  [[nodiscard]] Msg next(std::chrono::milliseconds longest);

 private:
  struct Letters;
  [[nodiscard]] Msg take(std::chrono::steady_clock::duration longest);
  void check_not_refused() const;
  static void on_message(natsConnection* connection, natsSubscription* subscription, natsMsg* message, void* letters);
  static void on_complete(void* letters);

  const Connection& connection_;
  const std::string address_;
  std::shared_ptr<Letters> letters_;  ///< each subscription has a share: it may bring something until it is complete
  std::vector<SafeSubscription> subscriptions_;
};

}  // namespace quadrille::jetstream
