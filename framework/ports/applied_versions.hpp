#pragma once

#include "core/stream_name.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string_view>

namespace quadrille {

/// The fencing versions: how far a consumer has applied each stream.
class AppliedVersions {
 public:
  virtual ~AppliedVersions() = default;
  /// The newest version applied of each stream, locked until the transaction ends. Absent: none was ever seen.
  [[nodiscard]] virtual std::map<StreamName, std::uint64_t> applied(std::string_view consumer,
                                                                    std::span<const StreamName> streams) = 0;
  virtual void set_applied(std::string_view consumer, const std::map<StreamName, std::uint64_t>& versions) = 0;
};

}  // namespace quadrille
