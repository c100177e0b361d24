#pragma once

#include "quadrille/control/v1/history.pb.h"
#include "replay/traffic/sources.hpp"

#include <map>
#include <set>

namespace quadrille::cases {

/// The source's NATS settings, with the defaults of a tool unless they name a client already.
[[nodiscard]] jetstream::JetStreamSettings client_settings(const traffic::Source& source);

/// Sends history queries to the indexes behind a source: over NATS to all participants and the tracker, or directly to
/// one database. Files have none. An index that fails once is not asked again.
class HistoryClient {
 public:
  explicit HistoryClient(const traffic::Source& source);

  /// All pages from all available indexes, merged.
  [[nodiscard]] control::v1::HistoryPage query(control::v1::HistoryQuery question);

  /// One page from one participant. Throws Error if it cannot be asked or refuses. Several threads may call this.
  [[nodiscard]] control::v1::HistoryPage ask(const std::string& participant,
                                             const control::v1::HistoryQuery& question) const;

  /// Passes the stored events of these participants to `take`, oldest first, until that returns false. Returns the
  /// participants that could not be read to the end, each with its error.
  std::map<std::string, std::string> read_stores(const std::set<std::string>& participants,
                                                 const std::function<bool(const Event&)>& take) const;
  [[nodiscard]] const std::set<std::string>& emitters() const { return emitters_; }
  /// Whether every known emitter of events has answered every query so far.
  [[nodiscard]] bool is_complete() const;
  /// The emitters that have not.
  [[nodiscard]] std::set<std::string> unavailable() const;

 private:
  void connect_to_participants(const jetstream::JetStreamSettings& settings);

  std::map<std::string, std::function<control::v1::HistoryPage(const control::v1::HistoryQuery&)>> indexes_;
  std::set<std::string> emitters_;
};

}  // namespace quadrille::cases
