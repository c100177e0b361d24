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

/// Every event and command has the string fields `id`, unique to its saga, and `group`, shared by all sagas.
[[nodiscard]] RandomDesign random_design(std::uint32_t seed);

}  // namespace patterns
