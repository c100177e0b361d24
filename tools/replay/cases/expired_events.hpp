#pragma once

#include "replay/cases/history_client.hpp"

namespace quadrille::cases {

/// Reads the events that retention has moved from the event stores to archives, oldest first.
class ExpiredEvents {
 public:
  /// The `source` in the header of such an archive. Any other may hold only a part of an aggregate, and is ignored.
  static constexpr const char* archive_source = "expired aggregates";

  /// A path is a file or a folder.
  explicit ExpiredEvents(const std::vector<std::filesystem::path>& paths);

  /// Asks which aggregates have expired, because only those are read. Returns the errors by participant.
  std::map<std::string, std::string> read_keys(const HistoryClient& history, const std::set<std::string>& participants);
  /// Goes on up to and including the events of this time.
  void read_until(TimePoint end, const std::function<void(const Event&)>& take);
  /// The number of expired aggregates that have not been read, by participant.
  [[nodiscard]] std::map<std::string, std::size_t> missing() const;

 private:
  std::multimap<TimePoint, std::pair<std::filesystem::path, std::uint32_t>> frames_;  ///< unread, by their first time
  std::multimap<TimePoint, Event> events_;
  std::map<std::string, std::map<std::uint64_t, bool>> is_read_;  ///< by participant and fingerprint of the key
};

}  // namespace quadrille::cases
