#pragma once

#include <array>
#include <cstdint>

namespace quadrille::runtime {

/// The terms of a job's next run. Each mode includes those before it, and a job never returns to an earlier one.
enum class Mode : std::uint8_t {
  following,  ///< it may build on decisions that are not committed yet
  leading,    ///< it waits until those are committed
  attempt,    ///< it runs alone on its keys under an attempt, so it may call and have a transaction of its own
  direct,     ///< nothing waits for the commit, and that reads everything again
};

/// What a step's own transaction has to allow for. Each kind allows for those before it.
enum class TransactionKind : std::uint8_t {
  writes,           ///< READ COMMITTED, in which the writers of a busy row queue
  reads,            ///< SERIALIZABLE
  reads_and_calls,  ///< the same, and it stays open during a call, after which a conflict is costly
};

/// Why a run is discarded.
enum class Rerun : std::uint8_t {
  call,              ///< it needs an attempt for a call
  own_transaction,   ///< it needs an attempt for its SQL
  chain,             ///< it cannot build on an uncommitted decision
  outdated,          ///< its aggregate or a resource has changed
  conflict,          ///< see Conflict
  isolation,         ///< it needs another TransactionKind
  read_before_call,  ///< its transaction has ended before a call, and it has a further statement
  duplicate_key,     ///< see CaughtDuplicates
  wrong_prediction,  ///< of a resource
  busy,
  commit_failed,
};

struct RerunRule {
  const char* name;  ///< in metrics
  Mode mode;
};

[[nodiscard]] inline RerunRule rule_of(Rerun reason) {
  constexpr std::array<RerunRule, 11> rules{{{"call", Mode::attempt},
                                             {"own_transaction", Mode::attempt},
                                             {"chain", Mode::leading},
                                             {"outdated", Mode::following},
                                             {"conflict", Mode::attempt},
                                             {"isolation", Mode::attempt},
                                             {"read_before_call", Mode::attempt},
                                             {"duplicate_key", Mode::attempt},
                                             {"wrong_prediction", Mode::direct},
                                             {"busy", Mode::direct},
                                             {"commit_failed", Mode::direct}}};
  return rules.at(static_cast<std::size_t>(reason));
}

}  // namespace quadrille::runtime
