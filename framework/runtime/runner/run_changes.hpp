#pragma once

#include "contract/model.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/steps/step_database.hpp"

#include <span>

namespace quadrille::runtime {

/// What one run of a step has changed in its tables and counted resources. It follows the effects as the step's code
/// sees them, so a test and a rerun come to the same result as the service.
class RunChanges {
 public:
  [[nodiscard]] std::size_t size() const { return changes_.size(); }
  /// Notes `effect` in place of what has been noted since size() was `since`. A rerun or a test may have carried out
  /// other effects for it.
  void note(const control::v1::Effect& effect, std::size_t since);
  /// The last add() belongs to take() or give().
  void note_exchange();
  /// The step has undone its changes so far.
  void clear() { changes_.clear(); }
  /// The step means its changes to stay.
  void keep() { is_kept_ = true; }
  [[nodiscard]] bool has_statements() const;

  /// Why no compensation will follow the events of a run.
  enum class Ending : std::uint8_t { refusal, wait, query };
  /// Throws Error(park) if such an ending would leave a change behind that the step has not asked to keep.
  void require_none_left(const contract::Step& step, Ending ending, StepDatabase& database) const;

 private:
  struct Change {
    enum class Kind : std::uint8_t { statement, add, exchange, hold, release, settle };
    Kind kind = Kind::statement;
    std::string subject;      ///< the statement or the resource
    std::int64_t amount = 0;  ///< by which the free amount of the resource was to change
    bool has_result = false;  ///< the statement has returned rows, or the resource has changed
  };

  // Each of these names the first such change, or is empty.
  [[nodiscard]] std::string changed_rows(StepDatabase& database) const;
  [[nodiscard]] std::string changed_resource(Ending ending) const;
  /// A refusal takes back what was taken, and what was given in exchange for it.
  [[nodiscard]] bool is_undone_by_refusal(std::size_t index) const;

  std::vector<Change> changes_;
  bool is_kept_ = false;
};

}  // namespace quadrille::runtime
