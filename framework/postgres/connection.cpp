#include "postgres/connection.hpp"

#include "core/uuid.hpp"
#include "ports/pipeline.hpp"
#include "postgres/session_setup.hpp"
#include "postgres/translate.hpp"
#include "quadrille/sql.hpp"

#include <libpq-fe.h>

#include <utility>

namespace quadrille::postgres {
namespace {

constexpr Statement begin_transaction{"begin a transaction", "BEGIN ISOLATION LEVEL READ COMMITTED",
                                      Statement::Effect::reads};
constexpr std::string_view read_only_transaction = "25006";
constexpr std::string_view unknown_statement = "26000";

}  // namespace

/// libpq takes a text up to its first NUL: `ada<NUL>x` would be ada.
void refuse_nul(const Command& command) {
  for (const auto& parameter : command.parameters)
    if (const auto& text = parameter.bytes(); !parameter.is_binary() && text.find('\0') != std::string::npos &&
                                              (command.statement != nullptr || text != sql_null))
      throw Error(Disposition::park, std::string("PostgreSQL: failed to ") + command.doing() +
                                         ": a text parameter contains a NUL byte, which PostgreSQL cannot store: \"" +
                                         text.substr(0, text.find('\0')) + "\"...");
}

const char* Command::doing() const { return statement == nullptr ? "run a statement of the service" : statement->name; }

Connection::Connection(const PostgresSettings& settings)
    : deadline_(settings), handle_(open_connection(connection_string(settings))) {
  setup_ = plan_session(handle_.get(), settings);
  if (PQenterPipelineMode(handle_.get()) != 1) throw lost("connect");
  begin_.push_back({.statement = &begin_transaction});
  const Command apply_settings{.text = setup_.query, .recurs = setup_.shared};
  if (setup_.shared)
    begin_.push_back(apply_settings);
  else
    static_cast<void>(exchange(std::span(&apply_settings, 1)));
  if (const auto timeout = server_idle_timeout(settings); timeout < max_idle_in_transaction)
    heartbeat_.start([this, timeout] { return send_heartbeat(timeout); });
}

std::optional<Recurring::Pause> Connection::send_heartbeat(std::chrono::milliseconds server_timeout) {
  const auto interval = server_timeout / 8;
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock || out_of_step_) return interval;
  const auto status = PQtransactionStatus(handle_.get());
  if (sent_off_ > 0 || (status != PQTRANS_INTRANS && status != PQTRANS_INERROR)) return interval;
  const auto idle = std::chrono::steady_clock::now() - idle_since_;
  if (idle < interval || idle + server_timeout > max_idle_in_transaction + interval) return interval;
  // A bare Sync message has no effect on the transaction, even on a failed one.
  try {
    end_of_sending("send a heartbeat");
    agree("send a heartbeat");
    return interval;
  } catch (const Error&) {
    return std::nullopt;  // the next statement finds the connection lost
  }
}

std::vector<Rows> Connection::exchange(std::span<const Command> commands) {
  for (const auto& command : commands) refuse_nul(command);  // before anything is sent
  const std::scoped_lock lock(mutex_);
  if (out_of_step_) throw lost(commands.back().doing());
  std::vector<bool> prepares;
  for (const auto& command : commands) prepares.push_back(send(command));
  const auto* last = commands.back().doing();
  end_of_sending(last);
  for (; sent_off_ > 0; --sent_off_) {
    static_cast<void>(receive(last));
    agree(last);
  }
  std::vector<Rows> answers;
  std::exception_ptr failure;
  const auto take = [&](const Command& command) {
    auto answer = receive(command.doing(), command.author);
    const bool carried_out = answer.carried_out;
    if (!failure && answer.failure)
      failure = command.is_assumed ? std::make_exception_ptr(WrongAssumption()) : answer.failure;
    if (carried_out) answers.push_back(std::move(answer.rows));
    return carried_out;
  };
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (prepares[i]) {
      // Where it was not carried out the server does not know the statement, and what was to use it fails too.
      if (take(commands[i]))
        answers.pop_back();
      else
        prepared_.erase(statement_of(commands[i]));
    }
    take(commands[i]);
  }
  agree(last);
  idle_since_ = std::chrono::steady_clock::now();
  if (failure) std::rethrow_exception(failure);
  return answers;
}

void Connection::send_off(const Command& command) {
  // A pooler releases the server at the end of the transaction, even if further commands are already on their way.
  if (setup_.shared) return static_cast<void>(exchange(std::span(&command, 1)));
  const std::scoped_lock lock(mutex_);
  send(command);
  end_of_sending(command.doing());
  ++sent_off_;
}

const Statement* Connection::statement_of(const Command& command) {
  if (!setup_.prepares) return nullptr;
  if (!command.recurs) return command.statement;
  auto& [text, statement] = *recurring_.try_emplace(command.text).first;
  statement = {"apply settings", text.c_str()};
  return &statement;
}

bool Connection::send(const Command& command) {
  std::vector<const char*> values;
  std::vector<int> lengths;
  std::vector<int> formats;
  for (const auto& parameter : command.parameters) {
    values.push_back(parameter.is_null() ? nullptr : parameter.bytes().c_str());
    lengths.push_back(static_cast<int>(parameter.bytes().size()));
    formats.push_back(parameter.is_binary() ? 1 : 0);
  }
  const auto count = static_cast<int>(values.size());
  const auto* statement = statement_of(command);
  if (statement == nullptr) {
    const char* text = command.statement == nullptr ? command.text.c_str() : command.statement->text;
    if (PQsendQueryParams(handle_.get(), text, count, nullptr, values.data(), lengths.data(), formats.data(), 0) != 1)
      throw lost(command.doing());
    return false;
  }
  const auto [entry, prepares] = prepared_.try_emplace(statement);
  if (prepares) entry->second = (setup_.shared || command.recurs ? new_uuid() : statement->name);
  const char* name = entry->second.c_str();
  if (prepares && PQsendPrepare(handle_.get(), name, statement->text, 0, nullptr) != 1) throw lost(statement->name);
  if (PQsendQueryPrepared(handle_.get(), name, count, values.data(), lengths.data(), formats.data(), 0) != 1)
    throw lost(statement->name);
  return prepares;
}

void Connection::end_of_sending(const char* doing) {
  if (PQpipelineSync(handle_.get()) != 1) throw lost(doing);
}

Rows Connection::next_result() {
  try {
    return Rows(deadline_.next_result(handle_.get()));
  } catch (const Error&) {
    out_of_step_ = true;
    throw;
  }
}

Connection::Answer Connection::receive(const char* doing, Author author) {
  Answer answer{next_result()};
  if (answer.rows.missing() || PQstatus(handle_.get()) != CONNECTION_OK) throw lost(doing);
  const auto end = next_result();
  if (!end.missing() || PQstatus(handle_.get()) != CONNECTION_OK) throw lost(doing);
  if (answer.rows.sqlstate() == read_only_transaction) is_spent_ = true;
  // A pooler has been reconfigured. A new connection finds out what it supports.
  if (author == Author::framework && answer.rows.sqlstate() == unknown_statement) is_spent_ = true;
  answer.failure = answer.rows.failure(doing, author);
  answer.carried_out = answer.rows.succeeded();
  return answer;
}

void Connection::agree(const char* doing) {
  const auto point = next_result();
  if (!point.agreed()) throw lost(doing);
}

Error Connection::lost(const char* doing) {
  out_of_step_ = true;
  return failure_of(doing, "", PQerrorMessage(handle_.get()));
}

}  // namespace quadrille::postgres
