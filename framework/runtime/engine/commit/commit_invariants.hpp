#pragma once

#include "runtime/engine/jobs/job.hpp"

namespace quadrille::runtime {

/// Checks the decisions of one transaction a second time, from records of its own. Only a fault in the engine can
/// violate these rules.
class CommitInvariants {
 public:
  /// The store has confirmed these leases, and keeps them locked until the commit.
  void note_held(std::span<const Lease> leases);
  /// Takes the next decision of the transaction. Returns the rule that it violates, or null.
  [[nodiscard]] const char* add(const Job& job, const Decided& decided);

 private:
  std::set<std::string> leases_;
  std::map<StreamName, std::uint64_t> versions_;
  std::set<DecisionMark> decisions_;
};

}  // namespace quadrille::runtime
