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
    inner_.use([&](Transaction& transaction) {
      if (is_tentative_ && !std::exchange(has_savepoint_, true)) transaction.savepoint();
      operation(transaction);
    });
  }
  std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) override {
    return is_tentative_ ? StepDatabase::sql(statement, parameters) : inner_.sql(statement, parameters);
  }
  std::int64_t change(ResourceUse resource) override {
    return is_tentative_ ? StepDatabase::change(std::move(resource)) : inner_.change(std::move(resource));
  }

 private:
  StepDatabase& inner_;
  bool is_tentative_ = false;
  bool has_savepoint_ = false;
};

}  // namespace quadrille::runtime
