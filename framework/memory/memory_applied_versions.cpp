#include "memory/memory_applied_versions.hpp"

#include <algorithm>

namespace quadrille::memory {

std::map<StreamName, std::uint64_t> MemoryAppliedVersions::applied(std::string_view consumer,
                                                                   std::span<const StreamName> streams) {
  std::map<StreamName, std::uint64_t> versions;
  for (const auto& stream : streams)
    if (const auto* version = tables_.applied.find({std::string(consumer), stream})) versions[stream] = *version;
  return versions;
}

void MemoryAppliedVersions::set_applied(std::string_view consumer,
                                        const std::map<StreamName, std::uint64_t>& versions) {
  for (const auto& [stream, version] : versions) {
    auto& row = tables_.applied[{std::string(consumer), stream}];
    row = std::max(row, version);
  }
}

}  // namespace quadrille::memory
