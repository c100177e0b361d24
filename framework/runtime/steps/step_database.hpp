#pragma once

#include "ports/store.hpp"
#include "runtime/steps/resource_use.hpp"

#include <functional>

namespace quadrille::runtime {

/// What becomes of a transaction that has only read when its step makes an outside call.
enum class AfterReads : std::uint8_t {
  release_connection,  ///< it ends, and a further statement makes the step run again
  stay_open,           ///< another run would not get past this call either
};

/// How a step reaches the database. By default, everything happens at once in the transaction of use().
class StepDatabase {
 public:
  virtual ~StepDatabase() = default;
  /// Runs in the step's own transaction, which may begin only now.
  virtual void use(const std::function<void(Transaction&)>& operation) = 0;
  /// A statement of Step::query().
  virtual std::vector<SqlRow> query(std::string_view statement, std::span<const std::string> parameters) {
    std::vector<SqlRow> rows;
    use([&](Transaction& transaction) { rows = transaction.step_sql().query(statement, parameters, {}); });
    return rows;
  }
  /// A statement of Step::execute().
  virtual void execute(SqlCommand command) {
    use([&](Transaction& transaction) { transaction.step_sql().execute(std::span(&command, 1)); });
  }
  /// See StepSql::written_tables(). Empty if the step's writes cannot be told from others in its transaction.
  [[nodiscard]] virtual std::set<std::string> written_tables() { return {}; }
  /// A step that has used SQL has returned.
  virtual void end_sql() {
    use([](Transaction& transaction) { transaction.step_sql().end(); });
  }
  /// Marks the point to which discard_changes() goes back.
  virtual void begin_tentative() {
    use([](Transaction& transaction) {
      transaction.step_sql().end();
      transaction.savepoint();
    });
  }
  /// Undoes the statements and the uses of resources since then.
  virtual void discard_changes() {
    use([](Transaction& transaction) {
      transaction.step_sql().end();
      transaction.roll_back_to_savepoint();
    });
  }
  virtual std::int64_t change(ResourceUse resource) {
    use([&](Transaction& transaction) { resource.result = resource.apply_to(transaction.quantities()); });
    return resource.result;
  }
  /// The free balance of a resource that has just refused the step.
  [[nodiscard]] virtual std::int64_t available(const std::string& resource) {
    Quantities::Quantity found;
    read([&](Transaction& transaction) { found = transaction.quantities().find(resource).value_or(found); });
    return found.total - found.held;
  }
  /// Reads rows of the framework. Leaves no transaction open that was not open before.
  virtual void read(const std::function<void(Transaction&)>& operation) { use(operation); }
  /// Writes rows of the framework under the key lock, possibly after the step has returned and more than once. The
  /// operation throws Contention if what the step has read no longer holds.
  virtual void write(const std::function<void(Transaction&)>& operation) { use(operation); }
  /// A write() that binds the value. Throws Error(park) if that is taken and must not be.
  virtual void correlate(const SagaRecords::Correlation& one) {
    write([one](Transaction& transaction) {
      if (!transaction.sagas().correlate(one.field, one.value, one.key) && !one.error_if_taken.empty())
        throw Error(Disposition::park, one.error_if_taken, ReasonClass::contract);
    });
  }
  /// Writes a line of the step's log, unless the run is discarded.
  virtual void log(std::function<void()> write_line) { write_line(); }
  /// The step is about to call another system. Throws if it has to start again first.
  virtual void before_outside_call(AfterReads /*after_reads*/) {}
  /// An operation of this step has thrown.
  [[nodiscard]] virtual bool has_failed() const { return false; }
  /// Commits before the step's transaction does, where the step can outlive that transaction.
  [[nodiscard]] virtual CallRecord start_call(const CallStart& start) {
    CallRecord stored;
    use([&](Transaction& transaction) { stored = start.write(transaction.calls(), transaction.pending()); });
    return stored;
  }
};

/// A transaction that the caller has begun and will end.
class OpenTransaction final : public StepDatabase {
 public:
  explicit OpenTransaction(Transaction& transaction) : transaction_(transaction) {}
  void use(const std::function<void(Transaction&)>& operation) override { operation(transaction_); }

 private:
  Transaction& transaction_;
};

}  // namespace quadrille::runtime
