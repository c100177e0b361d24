#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quadrille::app {

/// Starts this program once for each participant, and returns its exit code after SIGTERM or SIGINT. A participant that
/// ends is restarted alone. A failed first start or a configuration error stops all participants.
[[nodiscard]] int supervise(const std::vector<std::string>& arguments, const std::vector<std::string>& participants);

/// How far a participant has got. From `configured` on, a step can be the cause of a crash.
enum class StartStage : std::uint8_t { launched, configured, ready };

/// A participant's connection to supervise(). It does nothing in a process that was started in another way.
class SupervisorLink {
 public:
  SupervisorLink();
  void report(StartStage stage) const;

 private:
  int descriptor_ = -1;
};

/// The result points into `words` and ends with a null pointer.
[[nodiscard]] std::vector<char*> as_argv(std::vector<std::string>& words);

}  // namespace quadrille::app
