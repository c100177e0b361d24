#pragma once

#include "runtime/steps/step_database.hpp"

#include <utility>

namespace quadrille::runtime {

/// A step's database, whose changes after begin() can be discarded without ending the transaction.
class TentativeDatabase final : public StepDatabase {
 public:
  explicit TentativeDatabase(StepDatabase& inner) : inner_(inner) {}

  void begin() { is_tentative_ = true; }
  void discard() {
    if (has_savepoint_) inner_.use([](Transaction& transaction) { transaction.roll_back_to_savepoint(); });
  }

  void use(const std::function<void(Transaction&)>& operation) override {
    is_tentative_ ? use_for_sql(operation) : inner_.use(operation);
  }
  void use_for_sql(const std::function<void(Transaction&)>& operation) override {
    inner_.use_for_sql([&](Transaction& transaction) {  // the batch has written its resources by then
      if (is_tentative_ && !std::exchange(has_savepoint_, true)) transaction.savepoint();
      operation(transaction);
    });
  }
  [[nodiscard]] Quantities& quantities(Transaction& transaction) override {
    return is_tentative_ ? transaction.quantities() : inner_.quantities(transaction);
  }

 private:
  StepDatabase& inner_;
  bool is_tentative_ = false;
  bool has_savepoint_ = false;
};

}  // namespace quadrille::runtime
