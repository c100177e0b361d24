#pragma once

#include "memory/memory_broker.hpp"
#include "testing/world.hpp"
#include "unit/simulation/decision.hpp"
#include "unit/simulation/flaw.hpp"
#include "unit/simulation/ledger.hpp"
#include "unit/simulation/outcome.hpp"
#include "unit/simulation/simulated_system.hpp"
#include "unit/simulation/watched_broker.hpp"
#include "unit/simulation/watched_store.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace simulation {

/// The World of one run: carries out decisions, and has a ledger on everything that is committed.
class Stage final : public quadrille::testing::World {
 public:
  /// The system outlives it.
  Stage(SimulatedSystem& system, Flaw flaw, std::uint64_t seed);
  ~Stage() override;
  Stage(const Stage&) = delete;
  Stage& operator=(const Stage&) = delete;

  void stock(const std::string& participant, const std::string& resource, std::int64_t amount);
  /// A running instance that can take a request, or null. A client would send it again after a failed commit.
  [[nodiscard]] Instance* reach(const std::string& participant);
  void perform(const Decision& decision);
  /// Whatever was planned for the middle of steps to come has hit one.
  [[nodiscard]] bool all_came_to_pass() const { return ambushes_.empty() && fates_.empty(); }
  /// Everybody is well again, and time goes on until nothing is left to do.
  void come_to_rest();
  [[nodiscard]] Outcome outcome();
  [[nodiscard]] History& history() { return history_; }

 private:
  using Fate = quadrille::memory::MemoryBroker::Fate;
  /// Waits for its moment in the middle of somebody's step.
  struct Ambush {
    Decision what;
    std::size_t before = 0;  ///< so many come and go first
  };
  struct PlannedFate {
    Fate fate;
    std::size_t before = 0;
  };

  quadrille::Store& store_of(const Instance& instance) override;
  quadrille::Broker& broker_of(const Instance& instance) override;
  [[nodiscard]] std::string owner() const { return acting()->loops->leases().owner(); }
  void step_alone(Instance& instance, Loop loop);
  void reached(Moment moment);
  Fate next_fate();

  SimulatedSystem& system_;
  const Flaw flaw_;
  const std::size_t page_;  ///< a seed with small batches has small pages of events too
  History history_;
  std::vector<std::unique_ptr<Ledger>> ledgers_;
  std::vector<std::unique_ptr<WatchedStore>> stores_;
  std::vector<std::unique_ptr<WatchedBroker>> brokers_;
  std::vector<Ambush> ambushes_;
  std::vector<PlannedFate> fates_;
  std::map<Act, std::size_t> faults_;
};

}  // namespace simulation
