#pragma once

#include "jetstream/connection.hpp"
#include "jetstream/mailbox.hpp"
#include "ports/broker.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// Requests whose answers come to one inbox, over a connection that sends at once. Used by one thread.
class Inquiry {
 public:
  Inquiry(const Connection& connection, std::chrono::milliseconds longest);

  void send(const Message& question);
  /// The next answer; nothing when the time is up, or when all that can come has: a subject without anybody who serves
  /// it, or one that is forbidden, gives none. A question to many may give more than one.
  [[nodiscard]] std::optional<Message> next();
  /// Of the subjects asked, those the server forbids.
  [[nodiscard]] const std::vector<std::string>& refused() const { return refused_; }

 private:
  [[nodiscard]] bool note_refusals();

  using Time = std::chrono::steady_clock::time_point;
  const Connection& connection_;
  const Time end_;
  Mailbox inbox_;
  std::vector<std::string> asked_;
  std::vector<std::string> refused_;
  std::size_t silent_ = 0;  ///< subjects nobody serves
};

}  // namespace quadrille::jetstream
