#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace quadrille::runtime {

/// Where a job is. framework/docs/internals/architecture.md draws the stages and their transitions.
enum class Stage : std::uint8_t {
  queued,      ///< waits for its run
  blocked,     ///< waits for a key that another transaction or instance has
  ready,       ///< has its result, and waits for a transaction
  batched,     ///< in a transaction that runs its steps and records the result
  launching,   ///< in a transaction that stores its attempt
  calling,     ///< runs its steps on a thread of its own
  committing,  ///< in a transaction that records a known result
  deferring,   ///< in a transaction that moves its message to the pending table
  pending,     ///< has left the engine without a run; the pending table has its message
  done,        ///< has left the engine, committed or cancelled
};

/// What happens to a job.
enum class Move : std::uint8_t { batch, launch, record, defer, block, call, requeue, decide, store, finish };

/// Nothing if the move is impossible in that stage.
[[nodiscard]] std::optional<Stage> stage_after(Stage stage, Move move);
[[nodiscard]] std::string_view name_of(Stage stage);

}  // namespace quadrille::runtime
