#pragma once

#include "jetstream/stream_follower.hpp"
#include "postgres/pool.hpp"
#include "telemetry/log.hpp"
#include "tracker/verdict/choreographies.hpp"

#include <memory>

namespace quadrille::tracker {

/// Every contract that the tracker has ever seen, but for those that cannot be joined with the others any more. Those
/// of retired participants are known of what they have said only.
void load_contracts(postgres::Pool& pool, Choreographies& choreographies);

/// Learns which contracts run from the broker's registry, and keeps every one that was ever seen: sagas that began
/// under an older one are still told by it. Used by one thread.
class ContractWatch {
 public:
  /// Begins with those of the database.
  ContractWatch(const jetstream::JetStreamSettings& settings, postgres::Pool& pool, Choreographies& choreographies,
                const telemetry::Log& log);

  /// Whether something has changed since the last call. While the registry is not there yet, nothing has. A contract
  /// that cannot be joined with the others is passed over, which the log tells, and tried again when it is renewed.
  [[nodiscard]] bool look(bool checks_registry = true);

 private:
  [[nodiscard]] bool follow_registry();
  bool retire(const std::string& participant);
  [[nodiscard]] bool learn(const v1::Registration& registration);
  void keep(const v1::Registration& registration);

  const jetstream::JetStreamSettings settings_;
  postgres::Pool& pool_;
  Choreographies& choreographies_;
  const telemetry::Log& log_;
  std::unique_ptr<jetstream::StreamFollower> follower_;
  std::vector<v1::Registration> unread_;  ///< external contracts, whose copies in the registry may have expired
  std::string created_;  ///< of the registry that is being read
  std::uint64_t read_up_to_ = 0;
};

}  // namespace quadrille::tracker
