#pragma once

#include "postgres/handshake.hpp"
#include "postgres/postgres_store.hpp"

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace quadrille::postgres {

/// Signals between processes of one database by NOTIFY and LISTEN, on connections of their own. Rings are coalesced to
/// one NOTIFY every few milliseconds and sent outside the writers' transactions: in them it would serialise all
/// commits. Thread-safe but for await(), which one thread at a time may call.
class Bell {
 public:
  explicit Bell(PostgresSettings settings);
  ~Bell();

  void ring();
  /// True when somebody rang. Throws Error(retry) when the server cannot be reached; the next call connects anew.
  /// LISTEN needs a session of its own. Without one this returns true at short intervals, so that the caller polls.
  bool await(std::chrono::milliseconds longest);

 private:
  void listen();
  [[nodiscard]] bool await_next_poll(std::chrono::milliseconds timeout);
  void send(const std::stop_token& stopping);

  const PostgresSettings settings_;
  ConnectionHandle listening_;
  bool polls_ = false;
  std::chrono::steady_clock::time_point next_poll_;  ///< or the next test of a quiet connection
  std::mutex mutex_;
  std::condition_variable_any rung_here_;
  bool rung_ = false;
  std::jthread sender_;
};

}  // namespace quadrille::postgres
