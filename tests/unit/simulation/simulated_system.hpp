#pragma once

#include "testing/world.hpp"
#include "unit/simulation/decision.hpp"

#include <string>
#include <vector>

namespace simulation {

class Stage;

/// The participants that a Stage runs, and their customers. It serves one run after the other.
class SimulatedSystem {
 public:
  struct Member {
    quadrille::testing::Role& role;
    quadrille::Store* database = nullptr;  ///< for its own tables; each run rolls back what it has written
  };
  virtual ~SimulatedSystem() = default;

  /// In the order of the roster's names.
  [[nodiscard]] virtual std::vector<Member> members() = 0;
  [[nodiscard]] virtual const Roster& roster() const = 0;
  [[nodiscard]] virtual Schedule schedule(std::uint64_t seed) const { return random_schedule(seed, roster()); }
  virtual void begin(Stage& stage, std::uint64_t seed) = 0;
  /// Carries out Act::place and Act::customer.
  virtual void act(Stage& stage, const Decision& decision) = 0;
  /// All faults have ended, and all instances run.
  virtual void recover(Stage& /*stage*/) {}
  /// What is wrong with its own tables and providers at the end.
  [[nodiscard]] virtual std::vector<std::string> audit(Stage& stage) = 0;
};

}  // namespace simulation
