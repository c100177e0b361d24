#pragma once

#include "jetstream/stream_admin.hpp"
#include "ports/store.hpp"

#include <functional>

namespace quadrille::recovery {

/// Records in the broker's registry which database a participant runs on. The record is in the name of a key, which a
/// participant can list with the permissions that it has always had.
class BrokerClaim {
 public:
  /// The arguments outlive the claim.
  BrokerClaim(const std::string& participant, Store& store, const jetstream::StreamAdmin& admin,
              const Topology& topology)
      : participant_(participant), store_(store), admin_(admin), topology_(topology) {}

  /// Throws Error(stop) if the participant's consumers are read by instances that do not use this database. That also
  /// finds a copy, which has the identity of its original.
  void refuse_other_instances() const;
  /// Throws Error(stop) if only other databases are recorded, and `is_successor` returns false. Otherwise `check` runs,
  /// and this database is recorded. Of two databases that are in use at once, the one that was recorded later stops
  /// at its next renewal. Returns false if that should come soon, because a record is missing or others exist.
  bool renew(const std::function<bool()>& is_successor, const std::function<void()>& check = [] {}) const;

 private:
  struct Key {
    std::string identity;  ///< the beginning of `subject`, which dumps and standbys keep
    std::string subject;   ///< also names the running server and its database
  };
  [[nodiscard]] Key key() const;
  [[nodiscard]] std::optional<jetstream::StreamSubjects> recorded() const;
  [[nodiscard]] bool is_read() const;
  [[nodiscard]] Error refusal(const std::string& if_intended) const;

  const std::string& participant_;
  Store& store_;
  const jetstream::StreamAdmin& admin_;
  const Topology& topology_;
  mutable std::string marked_;  ///< the last record of this process
  mutable std::chrono::steady_clock::time_point refresh_at_;
};

}  // namespace quadrille::recovery
