#pragma once

#include "checker/finding.hpp"

#include <sstream>

/// Values as lines of text, for comparisons whose failures can be read.
namespace quadrille::printed {

template <class Value>
void print(std::ostream& out, const Value& value) {
  if constexpr (std::is_enum_v<Value>) {
    out << static_cast<int>(value);
  } else if constexpr (requires { value.second; }) {
    print(out, value.first);
    print(out << '=', value.second);
  } else if constexpr (requires { out << value; }) {
    out << value;
  } else {
    out << '[';
    for (const auto& item : value) {
      print(out, item);
      out << ';';
    }
    out << ']';
  }
}

/// Texts, numbers, pairs and lists of these, on one line.
template <class... Values>
std::string row(const Values&... values) {
  std::ostringstream out;
  (print(out << ' ', values), ...);
  return out.str() + "\n";
}

inline std::string file_of(const contract::Location& at) { return at.file.substr(at.file.rfind('/') + 1); }

inline std::string rows(const std::vector<checker::Finding>& findings) {
  std::string text;
  for (const auto& one : findings) {
    text +=
        row(one.code, name_of(one.severity), file_of(one.location), one.saga, one.about, one.message, "|", one.hint);
    for (const auto& station : one.witness) text += row(" >", station.label, file_of(station.location));
  }
  return text;
}

}  // namespace quadrille::printed
