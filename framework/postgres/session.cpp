#include "postgres/session.hpp"

#include "quadrille/error.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quadrille::postgres {
namespace {

constexpr Statement commit_transaction{"commit", "COMMIT"};
constexpr const char* limit_locks =
    ", CASE WHEN pg_catalog.current_setting('lock_timeout')::interval = $2::interval THEN "
    "pg_catalog.set_config('lock_timeout', $1, true) END";
constexpr Statement check_deferred{"check the step's deferred constraints", "SET CONSTRAINTS ALL IMMEDIATE"};
constexpr Statement take_own_role{"leave the step's role",
                                  "SELECT pg_catalog.set_config('quadrille.step_role', current_setting('role'), true), "
                                  "pg_catalog.set_config('role', $1, true)"};
constexpr Statement take_step_role{"return to the step's role",
                                   "SELECT pg_catalog.set_config('role', current_setting('quadrille.step_role'), true)"};
constexpr Statement defer_again{"defer constraints", "SET CONSTRAINTS ALL DEFERRED"};
constexpr Statement close_cursors{"close the step's cursors", "CLOSE ALL"};
constexpr Statement drop_temporary{"drop the step's temporary tables", "DISCARD TEMP"};
constexpr Statement reset_settings{"reset the step's settings", "RESET ALL"};
constexpr Statement begin_serializable{"begin a serializable transaction", "BEGIN ISOLATION LEVEL SERIALIZABLE"};
// See the migration 0048_isolated_steps.sql.
constexpr Statement append_without_reading{"let the step append without reading",
                                           "SET LOCAL quadrille.is_append_prepared = on"};

// A statement takes its snapshot before it waits. The wait is therefore for a lock of the session, in a transaction of
// its own, and the step's transaction takes that lock over.
#define AWAIT_LOCK(number, patience)                                                                               \
  "DO $$ BEGIN SET LOCAL lock_timeout = '" patience "'; PERFORM pg_catalog.pg_advisory_lock(" SERIAL_LOCKS ", " number \
  "); EXCEPTION WHEN lock_not_available THEN END $$"
constexpr Statement await_brief_lock{"wait for other steps", AWAIT_LOCK("1", "250ms")};
constexpr Statement await_lock_for_calls{"wait for the calls of other steps", AWAIT_LOCK("2", "10s")};
constexpr Statement take_lock_over{"take the lock over", "SELECT pg_catalog.pg_try_advisory_xact_lock(" SERIAL_LOCKS
                                             ", $1::integer), pg_catalog.pg_advisory_unlock_all()"};
const Command roll_back_transaction{.text = "ROLLBACK"};

/// Of a statement of the service nobody knows.
bool locks(const Command& command) {
  return command.statement == nullptr || command.statement->effect != Statement::Effect::reads;
}

}  // namespace

std::string micros(TimePoint time) { return std::to_string(time.time_since_epoch().count()); }

Session::~Session() {
  if (connection_) roll_back();
}

Rows Session::run(const Statement& statement, ParameterList parameters) {
  return run(Command{.statement = &statement, .parameters = std::move(parameters)});
}

Rows Session::run(Command command) {
  std::vector<Command> commands;
  commands.push_back(std::move(command));
  return std::move(run_all(std::move(commands)).front());
}

Rows Session::read_alone(const Statement& statement, ParameterList parameters) {
  const Command command{.statement = &statement, .parameters = std::move(parameters)};
  if (connection_->setup().shared) return run(command);
  auto answers = send(std::span(&command, 1));
  begun_ = false;
  return std::move(answers.front());
}

Rows Session::run_once(std::string_view text, std::span<const std::string> parameters) {
  return run(Command{.text = std::string(text), .parameters = {parameters.begin(), parameters.end()}});
}

std::vector<Rows> Session::run_all(std::vector<Command> commands) {
  const auto is_ours = [](const Command& command) { return command.statement != nullptr && !command.is_of_step(); };
  const bool interrupts_step =
      connection_ && is_in_step_ && step_end_.empty() && !commands.empty() && std::ranges::all_of(commands, is_ours);
  return interrupts_step ? run_in_own_role(std::move(commands)) : exchange(std::move(commands));
}

std::vector<Rows> Session::run_in_own_role(std::vector<Command> commands) try {
  commands.insert(commands.begin(), {.statement = &take_own_role, .parameters = {setup().role}});
  commands.push_back({.statement = &take_step_role});
  auto answers = exchange(std::move(commands));
  answers.pop_back();
  answers.erase(answers.begin());
  return answers;
} catch (const Error& error) {
  if (error.disposition() != Disposition::stop) throw;
  throw Error(Disposition::retry, error.what(), error.reason_class());  // another setting of the step may be the cause
}

void Session::later(const Statement& statement, ParameterList parameters, Answered answered) {
  waiting_.push_back({{.statement = &statement, .parameters = std::move(parameters)}, std::move(answered)});
}

void Session::assume(std::vector<Command> commands) {
  for (auto& command : commands) {
    command.is_assumed = true;
    waiting_.push_back({std::move(command), {}});
  }
}

void Session::after_commit(const Statement& statement, ParameterList parameters) {
  after_commit_.push_back({.statement = &statement, .parameters = std::move(parameters)});
}

void Session::begin_step(Isolation isolation, SerialLock lock) {
  isolation_ = isolation;
  serial_lock_ = lock;
  is_in_step_ = lock != SerialLock::none;  // a failed wait may leave a lock of the session
}

std::vector<Command> Session::begin_commands() const {
  auto commands = connection_->begin_commands();
  const auto usual_begin = commands.front();
  if (is_serializable()) commands.front() = {.statement = &begin_serializable};
  if (serial_lock_ == SerialLock::none) return commands;
  const bool is_brief = serial_lock_ == SerialLock::brief;
  commands.insert(commands.begin(), {usual_begin,
                                     {.statement = is_brief ? &await_brief_lock : &await_lock_for_calls},
                                     {.statement = &commit_transaction}});
  commands.push_back({.statement = &take_lock_over, .parameters = {is_brief ? "1" : "2"}});
  return commands;
}

void Session::end_step(std::vector<Command> last) {
  is_in_step_ |= !last.empty();
  if (!connection_) {  // a caller's session is its own
    std::erase_if(last, std::not_fn(&Command::is_of_step));
    if (!last.empty()) run_all(std::move(last));
    return;
  }
  step_end_ = std::move(last);
  step_end_.insert(step_end_.end(), {{.statement = &check_deferred, .author = Author::step_query},
                                     {.statement = &defer_again},
                                     {.statement = &close_cursors},
                                     {.statement = &drop_temporary}});
  if (!setup().has_pooler) step_end_.push_back({.statement = &reset_settings});
  step_end_.push_back({.text = setup().restore, .recurs = true});
  if (is_serializable()) step_end_.push_back({.statement = &append_without_reading});
}

void Session::commit() {
  if (caller_) {
    exchange({});
    return caller_->release();
  }
  if (begun_ || !waiting_.empty() || !step_end_.empty()) static_cast<void>(commit_with({}));
  pool_->give_back(std::move(connection_));
}

Rows Session::run_and_commit(Command command) {
  std::vector<Command> commands;
  commands.push_back(std::move(command));
  auto answers = commit_with(std::move(commands));
  pool_->give_back(std::move(connection_));
  return std::move(answers.front());
}

Rows Session::run_and_chain(Command command) {
  auto commands = connection_->begin_commands();
  commands.insert(commands.begin(), {std::move(command), {.statement = &commit_transaction}});
  return std::move(run_all(std::move(commands)).front());
}

std::vector<Rows> Session::commit_with(std::vector<Command> commands) {
  const auto own_commit = commands.size();
  commands.push_back({.statement = &commit_transaction});
  if (!after_commit_.empty()) {
    commands.append_range(connection_->begin_commands());
    commands.append_range(std::exchange(after_commit_, {}));
    commands.push_back({.statement = &commit_transaction});
  }
  auto answers = exchange(std::move(commands));
  // The server ends a transaction in which something has failed without complaint, and undoes it.
  if (answers[own_commit].tag() != "COMMIT")
    throw Error(Disposition::retry, "PostgreSQL: the transaction was rolled back because an earlier statement failed");
  return answers;
}

std::vector<Rows> Session::exchange(std::vector<Command> commands) {
  if (!connection_ && !caller_)
    throw Error(Disposition::retry, "PostgreSQL: the transaction has lost its connection");
  std::vector<Command> all;
  if (!begun_) all = begin_commands();
  const auto apply_settings = [&](bool is_tuned, std::chrono::milliseconds timeout) {
    const auto text = [](std::chrono::milliseconds time) { return std::to_string(time.count()) + "ms"; };
    Command command{.text = "SELECT 1", .recurs = true};
    const bool tunes = connection_ && std::exchange(is_tuned_, is_tuned) != is_tuned;
    if (tunes) command.text = is_tuned ? setup().tune : setup().untune;
    if (const auto before = std::exchange(server_lock_timeout_, timeout); before != timeout) {
      command.text += limit_locks;
      command.parameters = {text(timeout), text(before)};
    }
    if (tunes || !command.parameters.empty()) all.push_back(std::move(command));
  };
  const bool ends_step = !step_end_.empty();
  if (ends_step) {
    if (is_in_step_) apply_settings(false, lock_timeout_);  // for its last writes and its deferred triggers
    std::ranges::move(std::exchange(step_end_, {}), std::back_inserter(all));
    is_tuned_ = true;
    server_lock_timeout_ = lock_timeout_ = {};
  }
  if (!waiting_.empty()) apply_settings(true, {});
  const auto first = all.size();
  auto waiting = std::exchange(waiting_, {});
  if (connection_) join_writes(waiting);
  for (auto& later : waiting) all.push_back(std::move(later.command));
  const bool is_of_step = std::ranges::any_of(commands, &Command::is_of_step);
  is_in_step_ |= is_of_step;
  // Other text, such as a rollback to a savepoint, must also run in a failed transaction.
  if (!commands.empty()) apply_settings(!is_of_step && (is_tuned_ || commands.front().statement != nullptr), lock_timeout_);
  const auto unasked = static_cast<std::ptrdiff_t>(all.size());
  std::ranges::move(commands, std::back_inserter(all));
  if (all.empty()) return {};
  locked_ = locked_ || std::ranges::any_of(all, locks);
  auto answers = caller_ ? caller_->exchange(all) : send(all);
  is_in_step_ &= !ends_step;
  for (std::size_t i = 0; i < waiting.size(); ++i)
    if (waiting[i].answered) waiting[i].answered(answers[first + i]);
  answers.erase(answers.begin(), answers.begin() + unasked);
  return answers;
}

std::vector<Rows> Session::send(std::span<const Command> commands) {
  try {
    auto answers = connection_->exchange(commands);
    begun_ = true;
    return answers;
  } catch (const Error&) {
    const bool may_have_committed = commands.back().statement == &commit_transaction;
    if (begun_ || connection_->usable() || may_have_committed) {
      begun_ = true;
      throw;
    }
  }
  // A server that restarted leaves dead connections behind, and nothing of this transaction has stayed: a new one tells
  // whether the server is back.
  connection_.reset();
  pool_->lost();
  connection_ = pool_->take();
  begun_ = true;
  return connection_->exchange(commands);
}

void Session::roll_back() {
  try {
    if (begun_ && connection_->usable()) {
      // A step that did not return may hold session locks. A pooler keeps its server until the new transaction ends.
      if (is_in_step_)
        static_cast<void>(connection_->exchange(std::vector<Command>{
            {.text = "ROLLBACK"}, {.text = "BEGIN"}, {.text = "SELECT pg_catalog.pg_advisory_unlock_all()"}}));
      // Where nobody waits for its end, neither does this.
      if (locked_)
        static_cast<void>(connection_->exchange(std::span(&roll_back_transaction, 1)));
      else
        connection_->send_off(roll_back_transaction);
    }
  } catch (const std::exception&) {
    connection_.reset();  // whatever it was, this connection has served
  }
  if (connection_ && connection_->usable()) {
    pool_->give_back(std::move(connection_));
  } else {
    connection_.reset();
    pool_->lost();
  }
}

}  // namespace quadrille::postgres
