#pragma once

#include "runtime/steps/failure.hpp"
#include "runtime/work/unit_of_work.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <variant>
#include <vector>

namespace quadrille::runtime {

/// What the steps of a run have left to the transaction that commits them.
struct Deferred {
  std::vector<ResourceUse> resources;  ///< in the order of the steps, each with the result that they have relied on
  std::vector<std::function<void(Transaction&)>> writes;  ///< see StepDatabase::write()
  std::vector<SagaRecords::Correlation> correlations;
};

/// What Step::log() was given. Each function writes one line.
using LogLines = std::vector<std::function<void()>>;

/// Identifies a decision. It becomes true when that decision has committed.
using DecisionMark = std::shared_ptr<std::atomic<bool>>;

/// A run whose steps have all returned.
struct Decided {
  Decision decision;
  Deferred deferred{};
  DecisionMark mark = std::make_shared<std::atomic<bool>>(false);
};

/// How far a job has come. Its last run has decided or failed, or there is no such run.
///
/// Every transaction checks again whether the job is admitted. A decision is kept if the answer is no, because that
/// transaction may roll back. A cancellation is final.
class JobResult {
 public:
  /// The job has no decision and no failure, and is still wanted.
  [[nodiscard]] bool is_open() const { return is_admitted() && std::holds_alternative<std::monostate>(outcome_); }

  /// These are null unless the last run has ended that way.
  [[nodiscard]] const Decided* decided() const { return std::get_if<Decided>(&outcome_); }
  [[nodiscard]] const Decision* decision() const { return decided() == nullptr ? nullptr : &decided()->decision; }
  [[nodiscard]] const Failure* failure() const { return std::get_if<Failure>(&outcome_); }
  [[nodiscard]] Failure* failure() { return std::get_if<Failure>(&outcome_); }
  /// The decision relies on resources that its commit still has to check.
  [[nodiscard]] bool has_deferred_changes() const {
    return decided() != nullptr && !decided()->deferred.resources.empty();
  }

  const Decided& set_decision(Decided decided) { return outcome_.emplace<Decided>(std::move(decided)); }
  void set_failure(Failure failure) { outcome_ = std::move(failure); }
  /// Forgets the last run with its basis and its log lines.
  void discard() {
    outcome_ = std::monostate();
    basis_ = nullptr;
    log_.clear();
  }

  /// The run has seen the events of this decision before they were committed. Null if there was none.
  void build_on(DecisionMark basis) { basis_ = std::move(basis); }
  /// The decision that the run builds on has not committed, and is not among those that are about to.
  [[nodiscard]] bool has_lost_its_basis(const std::set<DecisionMark>& about_to_commit) const {
    if (basis_ == nullptr || *basis_) return false;
    return !about_to_commit.contains(basis_);
  }

  /// A step's log lines are held until its run is known to count, so that a discarded run logs nothing.
  void hold_log(LogLines lines) { log_ = std::move(lines); }
  [[nodiscard]] LogLines take_log() { return std::exchange(log_, {}); }
  void write_log() {
    for (const auto& write_line : take_log()) write_line();
  }

  [[nodiscard]] bool is_admitted() const { return standing_ == Standing::admitted; }
  /// The last transaction has found nothing to run, as for a duplicate.
  [[nodiscard]] bool is_refused() const { return standing_ == Standing::refused; }
  [[nodiscard]] bool is_cancelled() const { return standing_ == Standing::cancelled; }
  /// Notes the answer of Job::admit().
  void note_admission(bool is_admitted) {
    if (!is_cancelled()) standing_ = is_admitted ? Standing::admitted : Standing::refused;
  }
  /// Nothing of the job will be recorded. Its source gets it back.
  void cancel() { standing_ = Standing::cancelled; }

 private:
  enum class Standing : std::uint8_t { admitted, refused, cancelled };

  std::variant<std::monostate, Decided, Failure> outcome_;
  DecisionMark basis_;
  LogLines log_;
  Standing standing_ = Standing::admitted;
};

}  // namespace quadrille::runtime
