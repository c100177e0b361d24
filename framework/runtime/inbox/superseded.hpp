#pragma once

#include "core/recent.hpp"
#include "runtime/engine/engine.hpp"

namespace quadrille::runtime {

/// A failed command is superseded once its orchestrator no longer awaits the reply, unless a call of it stands. A
/// compensation behind it shows that, and so does the timeout of a query, which has no compensation. Returns the id of
/// the newest such compensation or of that query, and otherwise nothing.
[[nodiscard]] std::string superseding_command(const Part& part, Transaction& transaction, const WaitingMessage& message,
                                              TimePoint now);

/// The event has waited for a step limit, and the trigger of the step's null_safe compensation is behind it in its
/// stream. From another stream, that trigger would have overtaken it, and the step would be skipped.
[[nodiscard]] bool is_cancelled_in_queue(const Part& part, Transaction& transaction, const WaitingMessage& message,
                                         const Event& event);

/// Finds superseded commands, and stuck messages whose steps a rule has come to forbid, as after their saga's timeout.
/// An operator has nothing to repair there, so each is made due once more. Its steps are then skipped.
class SupersededMessages {
 public:
  explicit SupersededMessages(Engine& engine) : engine_(engine) {}

  /// Examines the next page of pending messages. One thread calls it. Throws what the store throws.
  void release(bool some_are_stuck, bool some_wait_behind);

 private:
  [[nodiscard]] bool is_superseded(Transaction& transaction, const WaitingMessage& message) const;

  Engine& engine_;
  std::pair<TimePoint, std::string> after_{};
  /// A message that fails for another reason than its step is parked again, and then stays so.
  Recent<std::string, bool> released_{10'000};
};

}  // namespace quadrille::runtime
