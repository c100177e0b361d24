#pragma once

#include <array>
#include <cstdint>

namespace quadrille::runtime {

/// The terms of a job's next run. Each mode includes those before it, and a job never returns to an earlier one.
enum class Mode : std::uint8_t {
  following,  ///< it may build on decisions that are not committed yet
  leading,    ///< it waits until those are committed
  attempt,    ///< it runs alone on its keys under an attempt, so it may call and have a transaction of its own
  direct,     ///< nothing is deferred, and its commit reads everything again
};

/// Why a run is discarded.
enum class Rerun : std::uint8_t {
  call,
  own_transaction,
  chain,
  outdated,
  rows_changed,
  wrong_prediction,
  busy,
  commit_failed,
  loan_ended,  ///< see TransactionLoans
};

struct RerunRule {
  const char* name;  ///< in metrics
  Mode mode;
};

[[nodiscard]] inline RerunRule rule_of(Rerun reason) {
  constexpr std::array<RerunRule, 9> rules{{{"call", Mode::attempt},
                                            {"own_transaction", Mode::attempt},
                                            {"chain", Mode::leading},
                                            {"outdated", Mode::following},
                                            {"rows_changed", Mode::attempt},
                                            {"wrong_prediction", Mode::direct},
                                            {"busy", Mode::direct},
                                            {"commit_failed", Mode::direct},
                                            {"loan_ended", Mode::direct}}};
  return rules.at(static_cast<std::size_t>(reason));
}

}  // namespace quadrille::runtime
