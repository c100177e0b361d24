#include "runtime/runner/run_changes.hpp"

#include "core/sql_shape.hpp"
#include "core/utf8.hpp"
#include "quadrille/detail/step_runtime.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <map>

namespace quadrille::runtime {
namespace {

/// Only a RETURNING clause tells a step that its write has changed no row.
bool may_have_changed_rows(const SqlShape& shape, bool has_rows) {
  if (shape.writes.empty()) return shape.verb == "call" || shape.verb == "do" || shape.verb == "truncate";
  const bool reports_its_rows = shape.returns_rows && shape.verb != "with";
  return has_rows || !reports_its_rows;
}

}  // namespace

void RunChanges::note(const control::v1::Effect& effect, std::size_t since) {
  using enum Change::Kind;
  changes_.resize(std::min(since, changes_.size()));
  const auto& function = effect.function();
  const auto& subject = effect.argument(0);
  const bool is_done = effect.number() != 0;
  if (function == "sql")
    changes_.push_back({statement, subject, 0, !effect.row().empty()});
  else if (function == "add")
    changes_.push_back({add, subject, std::stoll(effect.argument(1)), is_done});
  else if (function == "hold")
    changes_.push_back({hold, subject, -std::stoll(effect.argument(1)), is_done});
  else
    changes_.push_back({function == "release" ? release : settle, subject, effect.number(), is_done});
}

void RunChanges::note_exchange() {
  if (!changes_.empty() && changes_.back().kind == Change::Kind::add) changes_.back().kind = Change::Kind::exchange;
}

bool RunChanges::has_statements() const {
  return std::ranges::contains(changes_, Change::Kind::statement, &Change::kind);
}

std::string RunChanges::changed_rows(StepDatabase& database) const {
  std::string first;
  std::vector<std::string> at_savepoints;
  std::set<std::string> named_tables;
  bool has_function = false;
  for (const auto& change : changes_) {
    if (change.kind != Change::Kind::statement) continue;
    const auto control = control_of(change.subject);
    if (change.subject == detail::undo_sql_statement) {
      first.clear();
      at_savepoints.clear();
    } else if (control == SqlControl::begin || control == SqlControl::savepoint) {
      at_savepoints.push_back(first);
    } else if (control != SqlControl::none && !at_savepoints.empty()) {
      // With nested savepoints this may go back less far than PostgreSQL does, and never farther.
      if (control == SqlControl::rollback || control == SqlControl::rollback_to) first = at_savepoints.back();
      if (control != SqlControl::rollback_to) at_savepoints.pop_back();
    } else if (first.empty()) {
      const auto shape = shape_of(change.subject);
      has_function |= shape.calls_function;
      named_tables.insert_range(shape.writes);
      if (!may_have_changed_rows(shape, change.has_result)) continue;
      constexpr std::size_t max_shown = 60;
      first = "rows with `" + to_text(change.subject.substr(0, max_shown)) +
              (change.subject.size() > max_shown ? "...`" : "`");
    }
  }
  if (!first.empty() || !has_function) return first;
  for (const auto& table : database.written_tables())  // only PostgreSQL knows what a function has written
    if (!named_tables.contains(table)) return "rows of " + to_text(table) + " with a function";
  return "";
}

bool RunChanges::is_undone_by_refusal(std::size_t index) const {
  const auto releases_it = [&](const Change& later) {
    return later.kind == Change::Kind::release && later.subject == changes_[index].subject;
  };
  if (changes_[index].kind == Change::Kind::hold)
    return std::ranges::none_of(std::span(changes_).subspan(index), releases_it);
  if (changes_[index].kind != Change::Kind::exchange) return false;
  for (std::size_t i = 0; i < changes_.size(); ++i) {
    const bool is_take = changes_[i].kind == Change::Kind::exchange && changes_[i].amount < 0;
    if (is_take && (changes_[i].has_result || i >= index)) return true;
  }
  return false;
}

std::string RunChanges::changed_resource(Ending ending) const {
  std::map<std::string, long double> sums;
  for (std::size_t i = 0; i < changes_.size(); ++i) {
    const auto& change = changes_[i];
    if (change.kind == Change::Kind::statement || !change.has_result) continue;
    if (change.kind == Change::Kind::settle) return "the resource " + to_text(change.subject);
    if (ending == Ending::refusal && is_undone_by_refusal(i)) continue;
    // The hold of a query ends with its timer, and that timer may be a query too.
    const bool concerns_hold = change.kind == Change::Kind::hold || change.kind == Change::Kind::release;
    if (ending == Ending::query && concerns_hold) continue;
    sums[change.subject] += static_cast<long double>(change.amount);
  }
  const auto changed = std::ranges::find_if(sums, [](const auto& sum) { return sum.second != 0; });
  return changed == sums.end() ? "" : "the resource " + to_text(changed->first);
}

void RunChanges::require_none_left(const contract::Step& step, Ending ending, StepDatabase& database) const {
  if (is_kept_) return;
  auto change = changed_resource(ending);
  if (change.empty() && ending == Ending::refusal) change = changed_rows(database);
  if (change.empty()) return;
  std::string error = "step " + step.name + " has changed " + change;
  if (ending == Ending::refusal)
    error +=
        " and then refuses, and no compensation follows a refusal; before it, call step.undo_changes() to undo "
        "the changes, or step.keep_changes() to commit them";
  else if (ending == Ending::wait)
    error +=
        " and then waits, and nothing undoes that if the wait fails; move the change into a step of its own, or "
        "call step.keep_changes() and undo it in your finishing and withdrawing functions";
  else
    error +=
        ", but it is a QUERY, which nothing undoes; give it a compensation or another kind, or call "
        "step.keep_changes() if the change is to stay when the saga is cancelled";
  throw Error(Disposition::park, error, ReasonClass::contract);
}

}  // namespace quadrille::runtime
