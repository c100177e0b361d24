#pragma once

#include "telemetry/log.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace quadrille::telemetry {

/// Lets the first log lines of a kind through and counts the rest. Lines are of one kind if they differ only in their
/// numbers and ids. Not thread-safe.
class RepeatedLines {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds interval{30};
  static constexpr std::uint64_t lines_in_full = 5;
  /// Further kinds count as one for each level.
  static constexpr std::size_t max_kinds = 100;

  struct Line {
    Level level = Level::info;
    std::string text;
    Fields fields;
    std::uint64_t count = 0;  ///< of the lines that were not written, including this one
  };

  /// Returns true if the line is to be written. Otherwise it is counted.
  [[nodiscard]] bool admit(Level level, std::string_view text, const Fields& fields, Time now);
  /// Returns the last counted line of each kind whose interval is over. A kind without one is forgotten.
  [[nodiscard]] std::vector<Line> take_due(Time now);

 private:
  struct Kind {
    Time due;
    std::uint64_t written = 0;
    Line last{};
  };
  std::map<std::pair<Level, std::string>, Kind> kinds_;
};

}  // namespace quadrille::telemetry
