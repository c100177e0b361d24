#pragma once

#include "core/recurring.hpp"
#include "postgres/answer_deadline.hpp"
#include "postgres/conninfo.hpp"
#include "postgres/handshake.hpp"
#include "postgres/parameter.hpp"
#include "postgres/postgres_store.hpp"
#include "postgres/rows.hpp"
#include "postgres/session_setup.hpp"
#include "quadrille/error.hpp"

#include <atomic>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <thread>
#include <vector>

namespace quadrille::postgres {

/// A statement of ours, of static storage: prepared once a connection.
struct Statement {
  /// What it does to others.
  enum class Effect {
    locks,  ///< writes, or takes locks that they wait for
    reads,  ///< reads a snapshot: nobody has to wait until this transaction is over
    joins,  ///< locks, and may be joined with its neighbours: see join_writes()
  };

  const char* name;
  const char* text;
  Effect effect = Effect::locks;
};

/// Something to ask the server: a statement of ours, or text that is not prepared.
struct Command {
  const Statement* statement = nullptr;
  std::string text{};
  ParameterList parameters{};
  Author author = Author::framework;
  bool recurs = false;   ///< its text is prepared too
  bool is_assumed = false;  ///< any error is thrown as WrongAssumption

  [[nodiscard]] bool is_of_step() const { return author != Author::framework; }
  /// What it does, for messages.
  [[nodiscard]] const char* doing() const;
};

/// One connection, in libpq's pipeline mode: whatever is asked together takes one way to the server and back. Used by
/// one thread at a time.
class Connection {
 public:
  /// Throws Error: retry when the server does not answer, stop when it refuses us.
  explicit Connection(const PostgresSettings& settings);

  /// Has all carried out in their order and answers each. Where one fails, none behind it is carried out, and its Error
  /// is thrown once the server has answered.
  [[nodiscard]] std::vector<Rows> exchange(std::span<const Command> commands);
  /// Has one carried out after everything before, and leaves its answer, whatever it is, to the next exchange.
  void send_off(const Command& command);
  /// False once the connection is lost, or its server has refused a write as read-only or lost a prepared statement.
  [[nodiscard]] bool usable() const { return !out_of_step_ && !is_spent_; }
  [[nodiscard]] const SessionSetup& setup() const { return setup_; }
  /// The commands that start a transaction.
  [[nodiscard]] const std::vector<Command>& begin_commands() const { return begin_; }

 private:
  struct Answer {
    Rows rows;
    bool carried_out = false;
    std::exception_ptr failure{};  ///< empty also where something before has failed
  };
  /// Null if the command is not prepared.
  [[nodiscard]] const Statement* statement_of(const Command& command);
  /// True when it asks for its preparation, too: two answers.
  bool send(const Command& command);
  void end_of_sending(const char* doing);
  [[nodiscard]] Rows next_result();
  [[nodiscard]] Answer receive(const char* doing, Author author = Author::framework);
  /// The answer to the end of sending.
  void agree(const char* doing);
  /// Whatever comes from this connection now, nobody knows to what it belongs.
  [[nodiscard]] Error lost(const char* doing);
  /// Restarts the server's idle timer during a transaction, so that it expires only if this process stops running.
  [[nodiscard]] std::optional<Recurring::Pause> send_heartbeat(std::chrono::milliseconds server_timeout);

  AnswerDeadline deadline_;
  ConnectionHandle handle_;
  SessionSetup setup_;
  std::vector<Command> begin_;
  /// Their names. Behind PgBouncer none is reused, because it remembers a name whose preparation has failed.
  std::map<const Statement*, std::string> prepared_;
  std::map<std::string, Statement> recurring_;
  std::size_t sent_off_ = 0;  ///< answers that nobody has read yet
  std::atomic<bool> out_of_step_ = false;
  bool is_spent_ = false;
  std::mutex mutex_;  ///< guards handle_ and idle_since_ against the heartbeat
  std::chrono::steady_clock::time_point idle_since_;
  Recurring heartbeat_;
};
using ConnectionPtr = std::unique_ptr<Connection>;

}  // namespace quadrille::postgres
