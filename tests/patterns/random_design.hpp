#pragma once

#include "quadrille/v1/options.pb.h"

#include <google/protobuf/descriptor.pb.h>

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

/// Every event and command has the string fields `id`, unique to its saga, and `group`, shared by all sagas, and
/// `path`. A design `for_calls` has no mistake. Its loops and commands are compensatable, and an observer has two
/// triggers.
[[nodiscard]] RandomDesign random_design(std::uint32_t seed, bool for_calls = false);

}  // namespace patterns
