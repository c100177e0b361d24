#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// One row of a query by step.sql(); absent for SQL NULL.
using SqlRow = std::vector<std::optional<std::string>>;

/// A statement of Step::execute().
struct SqlCommand {
  std::string text;
  std::vector<std::string> parameters{};
};

enum class Isolation : std::uint8_t { read_committed, serializable };

/// A lock for which a transaction waits before it takes its snapshot, so that it does not conflict with the others that
/// do so. No result depends on it, so the transaction begins without it after a limited wait.
enum class SerialLock : std::uint8_t {
  none,
  brief,      ///< among transactions that are expected to be short
  for_calls,  ///< among those that stay open during an outside call
};

/// The statements that the author of a step has written. A facet of Transaction. The defaults suit a store whose
/// transactions never overlap.
class StepSql {
 public:
  using Commands = std::span<const SqlCommand>;

  virtual ~StepSql() = default;
  /// Precedes everything else in a step's own transaction. Nothing is sent yet.
  virtual void begin(Isolation /*isolation*/, SerialLock /*lock*/) {}
  /// Sends `earlier` as execute() does, and then the statement. If that throws SqlError, only it is undone.
  virtual std::vector<SqlRow> query(std::string_view statement, std::span<const std::string> parameters,
                                    Commands earlier) = 0;
  /// Like query(). Nothing, and no effect, if the store rejects the statement's form or lacks the privilege.
  [[nodiscard]] virtual std::optional<std::vector<SqlRow>> try_query(std::string_view statement) = 0;
  /// An error fails the whole transaction, and is no SqlError.
  virtual void execute(Commands commands) = 0;
  /// The step has returned: checks its deferred constraints, and removes what it has left in the session.
  virtual void end() = 0;
  /// execute() and end() where only the framework's writes follow. A later call may throw their errors, the commit at
  /// the latest.
  virtual void end_with_commit(Commands last) {
    execute(last);
    end();
  }
  /// The step makes an outside call, and the transaction stays open. Other transactions store its calls meanwhile.
  virtual void note_outside_call() {}

  /// False if it has written nothing, drawn no number from a sequence, and holds no lock that others could wait for.
  [[nodiscard]] virtual bool has_effects() { return true; }
  /// Whether it has written a table that it has also read without a locking clause.
  [[nodiscard]] virtual bool has_written_what_it_read() { return false; }
  /// The service's tables in which it may have changed rows, without their schemas.
  [[nodiscard]] virtual std::set<std::string> written_tables() { return {}; }
};

}  // namespace quadrille
