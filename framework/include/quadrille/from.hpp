#pragma once

#include "quadrille/copy_by_name.hpp"
#include "quadrille/detail/field_sources.hpp"

namespace quadrille {

/// Replaces the fields of `target` by those of the same name in `source`. A trigger or an outcome that holds one event
/// also provides that event's fields. Throws Error(park) if two fields of one name differ in type.
inline void copy_fields(const google::protobuf::Message& source, google::protobuf::Message& target) {
  detail::copy_with_member(source, target);
}

/// A new message with the fields of the same name from each source: `from<Charged>(order)`. The last source that
/// declares a field decides its value. See copy_fields().
///
/// It does not compile if no source has a field of the target, other than its key, `reason` and `optional` fields. Name
/// the fields that your code sets afterwards: `from<Charged, "charge_id">(order)`.
template <class Target, FieldName... set_by_code, class... Sources>
[[nodiscard]] Target from(const Sources&... sources) {
  detail::require_sources<Target, detail::Copy<Sources...>, set_by_code...>();
  Target target;
  (copy_fields(sources, target), ...);
  return target;
}

}  // namespace quadrille
