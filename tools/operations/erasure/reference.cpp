#include "operations/erasure/reference.hpp"

#include "quadrille/error.hpp"

#include <algorithm>
#include <cctype>

namespace quadrille::erasure {

Reference Reference::parse(const std::string& text) {
  const auto separator = text.find('=');
  if (separator == std::string::npos || separator == 0 || separator + 1 == text.size())
    throw Error(Disposition::stop, "a reference is FIELD=VALUE, such as account=ada, not '" + text + "'");
  return {text.substr(0, separator), text.substr(separator + 1)};
}

std::string Reference::search_bytes() const {
  return value.find_first_not_of("-0123456789") == std::string::npos || value.starts_with("\\x") ? "" : value;
}

bool Reference::occurs_in(const std::string& bytes) const {
  const auto in_word = [&](std::size_t place) {
    return place < bytes.size() && std::isalnum(static_cast<unsigned char>(bytes[place])) != 0;
  };
  for (auto at = bytes.find(value); at != std::string::npos; at = bytes.find(value, at + 1))
    if ((!in_word(at - 1) && !in_word(at + value.size())) ||
        (at > 0 && static_cast<unsigned char>(bytes[at - 1]) == value.size()))
      return true;
  return false;
}

bool name_another(const References& references, const std::string& person) {
  const auto prefix = field_of(person) + "=";
  const auto next = references.upper_bound(prefix);
  return !references.contains(person) && next != references.end() && next->starts_with(prefix);
}

bool name_only(const References& references, const References& people) {
  return !references.empty() && std::ranges::includes(people, references);
}

bool name_any(const References& references, const References& people) {
  return std::ranges::any_of(references, [&](const std::string& reference) { return people.contains(reference); });
}

}  // namespace quadrille::erasure
