#pragma once

#include "core/recurring.hpp"
#include "postgres/handshake.hpp"
#include "postgres/postgres_store.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <thread>

namespace quadrille::postgres {

/// Signals between processes of one database by NOTIFY and LISTEN, on connections of their own. Rings are coalesced to
/// one NOTIFY every few milliseconds and sent outside the writers' transactions: in them it would serialise all
/// commits. Thread-safe but for await(), which one thread at a time may call.
class Bell {
 public:
  explicit Bell(PostgresSettings settings);

  void ring() { sender_.wake(); }
  /// True when somebody rang. Throws Error(retry) when the server cannot be reached; the next call connects anew.
  /// LISTEN needs a session of its own. Without one this returns true at short intervals, so that the caller polls.
  bool await(std::chrono::milliseconds longest);

 private:
  void listen();
  [[nodiscard]] bool await_next_poll(std::chrono::milliseconds timeout);
  void send();

  const PostgresSettings settings_;
  ConnectionHandle listening_;
  bool polls_ = false;
  std::chrono::steady_clock::time_point next_poll_;  ///< or the next test of a quiet connection
  ConnectionHandle sending_;
  Recurring sender_;
};

}  // namespace quadrille::postgres
