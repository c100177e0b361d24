#pragma once

#include "app/recovery/checkpoints.hpp"
#include "app/recovery/event_scan.hpp"
#include "operations/recover/deployment.hpp"

#include <unordered_set>

namespace quadrille::recover {

/// One comparison of the event stores and inboxes with the streams and consumers. It prints the differences, and
/// repairs them if the options ask for it. Participants may run in the meantime.
class StreamComparison {
 public:
  explicit StreamComparison(const Deployment& deployment);

  /// Returns the number of differences.
  std::size_t run();
  /// Events that a stream has and its copy `EVT` lacks. They are among the differences.
  [[nodiscard]] std::size_t uncopied() const { return uncopied_; }
  /// After a run without differences: gives the participants a new checkpoint and clears their alarms.
  void confirm() const;

 private:
  void read_stream(const std::string& name);
  void compare_store(const Database& database);
  [[nodiscard]] std::set<std::string> unhandled(const std::vector<Event>& events) const;

  const Deployment& deployment_;
  std::map<std::string, std::uint64_t> published_;                                  ///< by participant
  std::map<std::string, recovery::EventScan> scans_;                                ///< by participant
  std::map<std::string, std::unordered_set<std::size_t>> id_hashes_;                ///< by stream
  std::map<std::string, std::map<std::string, recovery::Checkpoint>> checkpoints_;  ///< by participant and stream
  std::chrono::seconds max_age_ = std::chrono::seconds::max();                      ///< the shortest of the streams
  std::size_t differences_ = 0;
  std::size_t uncopied_ = 0;
};

}  // namespace quadrille::recover
