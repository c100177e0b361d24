#pragma once

#include "ports/store.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/steps/retry_policy.hpp"

#include <optional>
#include <string>
#include <vector>

/// Work that starts only steps of a newer version of the participant. Each version notes its abilities in the store,
/// and an instance takes only the work that it has the ability for.
namespace quadrille::runtime {

/// The event types that start steps, and a name for each imported type and each way to cancel a timer.
/// Stored: never rename.
[[nodiscard]] std::vector<std::string> abilities_of(const Part& part);

/// Tells the engine the abilities of newer versions. Throws what the store throws.
void learn_of_newer(Engine& engine);

/// The ability with which a newer version imports this external message, if there is one.
[[nodiscard]] std::optional<std::string> newer_import(Engine& engine, const Message& message);

/// The message waits for an instance with this ability, and holds back nobody else. Such an instance takes it at once.
[[nodiscard]] WaitingMessage left_to_newer(WaitingMessage message, const std::string& ability, TimePoint now);

/// The ids of the external messages that older versions have kept for this one, in the order of their streams.
[[nodiscard]] std::vector<std::string> kept_imports(Engine& engine);

/// Reports the messages that no newer version has come for as stuck. They stay where they are, so such a
/// version still takes them. Used by one thread.
class UnclaimedWork {
 public:
  explicit UnclaimedWork(Engine& engine);
  /// Looks at one batch when it is time. Throws what the store throws.
  void report();

 private:
  /// True if there may be more.
  bool report_messages(TimePoint now);
  [[nodiscard]] bool is_needed(const WaitingMessage& message, Transaction& transaction) const;

  Engine& engine_;
  const Engine::Context& context_;
  const Speaker speaker_;
  TimePoint next_;
  std::pair<TimePoint, std::string> seen_until_;
};

}  // namespace quadrille::runtime
