#pragma once

#include "core/clock.hpp"

#include <string>
#include <vector>

namespace quadrille {

/// What people did. Never changed or removed.
class AuditTrail {
 public:
  virtual ~AuditTrail() = default;
  struct Entry {
    std::string who;
    std::string act;
    std::string consumer;
    std::string message_id;
    std::string why;
    TimePoint at{};          ///< set by the store
    std::string original{};  ///< the payload that was edited or discarded
  };
  virtual void record(const Entry& entry) = 0;
  /// The newest first.
  [[nodiscard]] virtual std::vector<Entry> newest(std::size_t limit) = 0;
};

}  // namespace quadrille
