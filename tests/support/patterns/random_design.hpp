#pragma once

#include "quadrille/v1/options.pb.h"

#include <google/protobuf/descriptor.pb.h>

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace patterns {

/// A saga made of random patterns. Two designs in three have a random mistake.
struct RandomDesign {
  std::vector<google::protobuf::FileDescriptorProto> files;  ///< imports first
  std::set<std::string> patterns;
  std::string mistake;
  std::string outline;
};

struct DesignOptions {
  /// The design has no mistake. Its loops and commands are compensatable, an observer has two triggers, and the command
  /// Poke emits no event.
  bool for_calls = false;
  bool next_version = false;  ///< adds the command Announce, whose event has `publish_to`
  std::chrono::seconds timeout{100};
  /// p1 waits for an external reply without a timeout. p0 observes one type on the subject ext.reply.p0, whose header
  /// Type names the type.
  bool for_changes = false;
  /// What a later version has besides. It needs `for_calls` and `for_changes`.
  std::set<std::string> changes{};
};

/// "command": p0 has the command Tag, with a new event. "step": some participant has another step for one of its
/// triggers, with a new event. "timeout": the wait of p1 has one. The others each put a detour before the saga's end,
/// which goes on with a new event, a new timer, or the reply of a new imported type to a new export.
inline const std::set<std::string> all_changes{"command", "step", "timeout", "event", "timer", "import"};

/// Every event and command has the string fields `id`, unique to its saga, `group`, shared by all sagas, and `path`.
/// The participant p0 starts a saga with the command Begin, and ends it with an event named Done... or Cancelled...
[[nodiscard]] RandomDesign random_design(std::uint32_t seed, const DesignOptions& options = {});
/// The same for a saga that p0 orchestrates. It has no mistake and no next version.
[[nodiscard]] RandomDesign random_orchestration(std::uint32_t seed, const DesignOptions& options);

}  // namespace patterns
