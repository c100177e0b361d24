#pragma once

#include "ports/store.hpp"

#include <functional>

namespace quadrille::runtime {

/// How a step reaches its transaction, which may begin only at the first use.
class StepDatabase {
 public:
  virtual ~StepDatabase() = default;
  virtual void use(const std::function<void(Transaction&)>& operation) = 0;
  /// For a statement that the step's author has written.
  virtual void use_for_sql(const std::function<void(Transaction&)>& operation) { use(operation); }
  /// A step that has used SQL has returned.
  virtual void end_sql() {
    use_for_sql([](Transaction& transaction) { transaction.end_step_sql(); });
  }
  /// Within use(): the counted resources, which a batch keeps in memory until its commit.
  [[nodiscard]] virtual Quantities& quantities(Transaction& transaction) { return transaction.quantities(); }
  /// For rows that the key lock protects. Leaves no transaction open that was not open before.
  virtual void read(const std::function<void(Transaction&)>& operation) { use(operation); }
  /// The step is about to call another system. Throws if the step must leave its batch first.
  virtual void before_outside_call() {}
  /// An operation of this step has thrown.
  [[nodiscard]] virtual bool has_failed() const { return false; }
  /// Commits before the step's transaction does, where the step can outlive that transaction.
  [[nodiscard]] virtual CallRecord start_call(const CallStart& start) {
    CallRecord stored;
    use([&](Transaction& transaction) { stored = start.write(transaction.calls(), transaction.deadlines()); });
    return stored;
  }

  template <class Operation>
  auto query(const Operation& operation) {
    std::invoke_result_t<Operation, Transaction&> result{};
    use([&](Transaction& transaction) { result = operation(transaction); });
    return result;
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
