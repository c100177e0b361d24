#pragma once

#include "quadrille/copy_by_name.hpp"

namespace quadrille {

/// Replaces the fields of `target` by those of the same name in `source`. A trigger or an outcome that holds one event
/// also provides that event's fields. Throws Error(park) if two fields of one name differ in type.
inline void copy_fields(const google::protobuf::Message& source, google::protobuf::Message& target) {
  detail::copy_with_member(source, target);
}

/// A new message with the fields of the same name from each source: `from<Charged>(order)`. The last source that
/// declares a field decides its value. See copy_fields().
template <class Target, class... Sources>
[[nodiscard]] Target from(const Sources&... sources) {
  Target target;
  (copy_fields(sources, target), ...);
  return target;
}

}  // namespace quadrille
