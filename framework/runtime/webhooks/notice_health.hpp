#pragma once

#include "core/clock.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <string>

namespace quadrille::runtime {

/// The health check `webhooks` of one instance. Thread-safe.
class NoticeHealth {
 public:
  /// Beyond this many stored notices, those that cannot run at once are refused. Parked ones do not count.
  static constexpr std::uint64_t max_stored = 100'000;

  void note_verification(const std::string& path, bool is_valid, TimePoint now) {
    const std::scoped_lock lock(mutex_);
    auto& series = unverified_[path];
    series = is_valid ? Series{} : series.continued(now);
  }
  void note_stored(std::uint64_t total) { stored_ = total; }
  void note_added(std::uint64_t count) { stored_ += count; }
  [[nodiscard]] bool is_full() const { return stored_ >= max_stored; }

  /// Empty if all is well.
  [[nodiscard]] std::string failure(TimePoint now) const {
    constexpr std::uint64_t more_than_chance = 5;
    std::string causes;
    const auto add = [&](const std::string& cause) { causes += (causes.empty() ? "" : "; ") + cause; };
    const std::scoped_lock lock(mutex_);
    for (const auto& [path, series] : unverified_)
      if (series.length(now) >= more_than_chance)
        add("the last " + std::to_string(series.count) + " requests to " + path +
            " had an invalid signature, so check the secret and this machine's clock");
    if (stored_ >= max_stored * 4 / 5)
      add(std::to_string(stored_) + " of at most " + std::to_string(max_stored) +
          " notices are stored, so narrow `when` or shorten `keep`");
    return causes;
  }

 private:
  /// Incidents with less than an hour between them.
  struct Series {
    std::uint64_t count = 0;
    TimePoint last{};
    [[nodiscard]] std::uint64_t length(TimePoint now) const { return now < last + std::chrono::hours(1) ? count : 0; }
    [[nodiscard]] Series continued(TimePoint now) const { return {length(now) + 1, now}; }
  };

  mutable std::mutex mutex_;
  std::map<std::string, Series> unverified_;  ///< by path, since its last valid request
  std::atomic<std::uint64_t> stored_ = 0;     ///< as last counted, and what this instance has added
};

}  // namespace quadrille::runtime
