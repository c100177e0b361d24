#pragma once

#include "core/recent.hpp"
#include "runtime/engine/engine.hpp"

namespace quadrille::runtime {

/// Finds stuck messages whose steps a rule has come to forbid, as after their saga's timeout. An operator has nothing
/// to repair there, so each is made due once more. Its steps are then skipped, and its saga is no longer STUCK.
class SupersededMessages {
 public:
  explicit SupersededMessages(Engine& engine) : engine_(engine) {}

  /// Examines the next page of stuck messages. One thread calls it. Throws what the store throws.
  void release();

 private:
  [[nodiscard]] bool is_superseded(Transaction& transaction, const WaitingMessage& message) const;

  Engine& engine_;
  std::pair<TimePoint, std::string> after_{};
  /// A message that fails for another reason than its step is parked again, and then stays so.
  Recent<std::string, bool> released_{10'000};
};

}  // namespace quadrille::runtime
