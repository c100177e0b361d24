#pragma once

#include "telemetry/log.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

namespace quadrille::telemetry {

/// Logs the first warning about a cause at once, and further ones as one line with a count. Not thread-safe.
class RepeatedWarnings {
 public:
  using Time = std::chrono::steady_clock::time_point;
  explicit RepeatedWarnings(const Log& log) : log_(log) {}

  void warn(const std::string& cause, const std::string& text, const Fields& fields, Time now) {
    const auto [place, is_first] = causes_.try_emplace(cause, Cause{.due = now + interval});
    if (is_first) return log_.warn(text, fields);
    ++place->second.count;
    place->second.text = text;
  }
  /// Writes the counts that are due.
  void flush(Time now) {
    std::erase_if(causes_, [&](const auto& cause) { return now >= cause.second.due && cause.second.count == 0; });
    for (auto& [name, cause] : causes_) {
      if (now < cause.due) continue;
      log_.warn(cause.text + " (the last of " + std::to_string(cause.count) + " such warnings in 30 s)");
      cause = {.due = now + interval};
    }
  }

 private:
  static constexpr std::chrono::seconds interval{30};
  struct Cause {
    Time due;
    std::uint64_t count = 0;
    std::string text{};
  };
  const Log& log_;
  std::map<std::string, Cause> causes_;
};

}  // namespace quadrille::telemetry
