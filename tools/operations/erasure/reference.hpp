#pragma once

#include <set>
#include <string>

namespace quadrille::erasure {

/// Identifies a person by the value of a field that the contracts mark as INDIRECT.
struct Reference {
  std::string field;
  std::string value;

  /// Reads FIELD=VALUE. Throws Error(stop) if a part is missing.
  [[nodiscard]] static Reference parse(const std::string& text);
  [[nodiscard]] std::string text() const { return field + "=" + value; }
  /// Bytes that every Protobuf message with this reference contains. Empty for a number or hexadecimal bytes.
  [[nodiscard]] std::string search_bytes() const;
  /// True if bytes of unknown format hold the value, as a whole word or as a Protobuf string.
  [[nodiscard]] bool occurs_in(const std::string& bytes) const;
};

/// As FIELD=VALUE. An empty value stands for a person without a reference, such as a guest without an account.
using References = std::set<std::string>;

[[nodiscard]] inline std::string field_of(const std::string& reference) {
  return reference.substr(0, reference.find('='));
}

/// True if these references lack the person, and name somebody else in the person's field.
[[nodiscard]] bool name_another(const References& references, const std::string& person);
/// True if there are references, and all are of the people.
[[nodiscard]] bool name_only(const References& references, const References& people);
[[nodiscard]] bool name_any(const References& references, const References& people);

}  // namespace quadrille::erasure
