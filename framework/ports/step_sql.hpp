#pragma once

#include "core/sql_shape.hpp"
#include "ports/store.hpp"

namespace quadrille {

/// What a statement of a step does, including what it does through views, functions and triggers.
struct SqlEffects {
  SqlShape shape{};
  /// A query or write that neither changes its session nor depends on which transaction runs it.
  bool is_plain = false;
  bool is_contained = false;  ///< it leaves nothing in its session, and no constraint to check
  bool is_suspended = false;  ///< it would be plain, but writes of its table have just been slow
  bool is_checked = false;    ///< a CHECK constraint tests a value that it stores, other than by a relative change
  bool varies = false;        ///< see SqlShape
  bool is_lockable = false;   ///< a locking clause would lock all rows that its result depends on
  // All steps that share a transaction see the same start time, now(), and the same transaction id.
  bool uses_start_time = false;  ///< itself or as a column's default
  bool equates_times = false;    ///< it may sort by a column that holds such a value, or test it for equality
  bool needs_own_time = false;   ///< the same with a value that is not a parameter, or it reads the id
  bool may_see_resources = true;
  std::set<std::string> reads{};
  std::set<std::string> unlocked{};  ///< those that it reads at least once without SqlShape::Source::is_locked
  std::set<SqlWrite> writes{};
};

/// A plain statement of a step, which is sent in the transaction that commits the step.
struct DeferredStatement {
  std::string text;
  std::vector<std::string> parameters;
  SqlWrite write;              ///< its own, or the one that follows
  std::vector<SqlRow> rows{};  ///< the result that the step has relied on
  bool takes_turn = false;     ///< see RowLocks::take_turn()
  bool repeats_query = false;
  bool may_return_rows = true;
};

/// The deferred statements that did not have the expected result, by their indexes.
struct DeferredFaults {
  std::vector<std::size_t> changed;
  std::optional<std::size_t> failed;
  bool is_about_data = false;  ///< so the same statement may succeed with other parameters
};

}  // namespace quadrille
