#pragma once

#include "core/event.hpp"
#include "ports/store.hpp"
#include "runtime/steps/part.hpp"
#include "testing/witness.hpp"
#include "unit/simulation/books.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace simulation {

/// What all participants have committed, and what was found wrong with it.
struct History {
  std::map<std::string, quadrille::Event> events;  ///< by id

  std::vector<quadrille::testing::StepRun> runs;
  std::vector<std::string> findings;

  void find(const std::string& what) { findings.push_back(what); }
};

/// What one participant's transactions have done, and the rules each has to keep. One transaction at a time, as in the
/// store in memory.
class Ledger {
 public:
  Ledger(std::string participant, History& history) : participant_(std::move(participant)), history_(history) {}

  /// What the transaction under way has done.
  struct Work {
    std::vector<std::string> claimed;  ///< message ids, new ones
    std::set<std::string> put_to_wait;
    std::vector<std::string> done_waiting;
    std::vector<quadrille::Event> said;
    std::vector<quadrille::testing::StepRun> runs;
    std::map<std::string, quadrille::KeyLocks::Attempt> attempts;  ///< as it found them
    bool outbox_removed = false;
    Books books;  ///< as they are after it
  };
  Books books;
  Work work;
  std::set<std::string> unfenced;  ///< messages that Flaw::no_fence has let through, once each
  /// By owner. A later transaction than the one that ran a step may record its events.
  std::map<std::string, std::vector<quadrille::testing::StepRun>> runs;
  std::map<std::string, std::map<std::string, std::uint64_t>> epochs;  ///< by owner and lease, given last

  /// What has to hold within the transaction that is about to be committed by `owner`; empty: no instance.
  void check(quadrille::Transaction& transaction, const std::string& owner);
  /// It took effect.
  void committed();
  [[nodiscard]] bool handled(const quadrille::Event& event) const;

 private:
  void check_lease(quadrille::Leases& leases, const std::string& owner, const std::string& lease);
  void add_earlier_runs(const std::string& owner);
  void handle(const std::vector<std::string>& message_ids);

  const std::string participant_;
  History& history_;
  std::set<std::string> ever_claimed_;
  std::map<quadrille::StreamName, std::uint64_t> handled_;               ///< everything up to this version
  std::set<std::tuple<std::string, std::string, std::string>> effects_;  ///< step, what started it, saga
};

}  // namespace simulation
