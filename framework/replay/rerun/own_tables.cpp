#include "replay/rerun/own_tables.hpp"

#include "core/sql_shape.hpp"

namespace quadrille::rerun {

bool OwnTables::contradicts(const control::v1::Effect& recorded) try {
  if (recorded.redacted_result() || !recorded.redacted_argument().empty()) return true;
  const std::vector<std::string> parameters(recorded.argument().begin() + 1, recorded.argument().end());
  const auto rows = transaction().step_sql().query(recorded.argument(0), parameters, {});
  if (recorded.exception() != control::v1::Effect::NONE) return true;
  std::multiset<SqlRow> expected;
  for (const auto& row : recorded.row()) {
    SqlRow cells;
    for (const auto& cell : row.cell()) cells.push_back(cell.has_value() ? std::optional(cell.value()) : std::nullopt);
    expected.insert(std::move(cells));
  }
  return expected != std::multiset<SqlRow>(rows.begin(), rows.end());
} catch (const SqlError& error) {
  end_step(false);
  return error.sqlstate() != recorded.sqlstate();
} catch (const Error&) {
  end_step(false);
  return recorded.exception() == control::v1::Effect::NONE;
}

void OwnTables::calibrate(const Plan& plan) {
  restart();
  unlike_.clear();
  if (!can_run()) return;
  // The statements come from a file, and a superuser's can run programs on the server.
  const bool is_superuser = transaction().sql("SELECT current_setting('is_superuser')", {}).at(0).at(0) != "off";
  for (const auto& item : plan.items) {
    if (!item.run || item.run->record == nullptr || item.run->may_be_repeated_notice()) continue;
    const auto& record = *item.run->record;
    for (const auto& effect : record.effect()) {
      if (effect.function() != "sql" || effect.argument().empty()) continue;
      // Nothing shows that the scratch database agrees with a statement that is not tried.
      const bool may_be_tried = !is_superuser && can_run();
      if (!may_be_tried || contradicts(effect)) unlike_.insert(&effect);
    }
    end_step(record.error().empty());
  }
}

void OwnTables::restart() {
  abandon();
  changed_.clear();
  if (database_) saga_.emplace(clock_).use_tables_of(*database_);
}

Transaction& OwnTables::transaction() {
  if (!step_ && saga_) step_ = saga_->begin();
  return *step_;
}

void OwnTables::end_step(bool keeps) try {
  const auto step = std::move(step_);
  if (!step || !keeps) return;
  step->step_sql().end();
  step->commit();
} catch (const Error&) {
  abandon();
}

void OwnTables::abandon() {
  step_.reset();
  saga_.reset();
}

void OwnTables::note_changed(const control::v1::Effect& effect) {
  if (effect.function() != "sql" || effect.argument().empty()) return;
  changed_.merge(shape_of(effect.argument(0)).writes);
}

void OwnTables::note_changed(const control::v1::StepRecord& record) {
  for (const auto& effect : record.effect()) note_changed(effect);
}

bool OwnTables::names_changed_table(std::string_view statement) const {
  return !changed_.empty() && std::ranges::any_of(shape_of(statement).names,
                                                  [&](const std::string& name) { return changed_.contains(name); });
}

}  // namespace quadrille::rerun
