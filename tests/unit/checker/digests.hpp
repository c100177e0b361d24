#pragma once

#include "checker/finding.hpp"
#include "unit/checker/golden.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <sstream>

/// Golden files for outputs that are too many to keep.
namespace quadrille::digests {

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

/// A line for each case, with a summary and a hash of its text. QUADRILLE_GOLDEN_TEXTS names a folder that gets the
/// whole texts, so that `diff -r` can compare those of two commits.
class Digests {
 public:
  explicit Digests(std::string file) : file_(std::move(file)) {
    if (const char* folder = std::getenv("QUADRILLE_GOLDEN_TEXTS")) texts_.open(std::filesystem::path(folder) / file_);
  }

  void add(const std::string& name, const std::string& text, const std::string& summary = "") {
    std::uint32_t hash = 2166136261U;  // FNV-1a, because std::hash differs between libraries
    for (const char* at = text.c_str(); *at != '\0'; ++at) hash = (hash ^ static_cast<unsigned char>(*at)) * 16777619U;
    lines_ << name << ":" << summary << " #" << std::hex << hash << "\n";
    if (texts_.is_open()) texts_ << "==== " << name << "\n" << text;
  }

  void expect_unchanged() const {
    SCOPED_TRACE("QUADRILLE_GOLDEN_TEXTS=FOLDER saves the texts behind the hashes");
    expect_golden(file_, lines_.str());
  }

 private:
  std::string file_;
  std::ostringstream lines_;
  std::ofstream texts_;
};

}  // namespace quadrille::digests
