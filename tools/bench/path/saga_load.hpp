#pragma once

#include "core/clock.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "path/participants.hpp"
#include "path/stand.hpp"
#include "postgres/postgres_store.hpp"
#include "runtime/fencing/lease_keeper.hpp"
#include "runtime/outbox/relay.hpp"
#include "runtime/steps/part.hpp"
#include "telemetry/instruments.hpp"
#include "telemetry/log.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::bench {

/// Stops nothing: a measurement that fails says so.
class Failing final : public runtime::Stopper {
 public:
  void stop_because(const std::string& reason) override;
};

/// Begins sagas, in this process: as the participant opener would, or past its database straight at the broker.
/// Used by one thread.
class SagaLoad {
 public:
  explicit SagaLoad(Stand& stand);
  ~SagaLoad();

  /// Records that many beginnings in one transaction and leaves them to be found in the outbox; answers their keys.
  std::vector<std::string> record(std::size_t sagas);
  /// Records one and hands it to the relay, as a participant does; answers its key.
  std::string begin();
  /// Starts to publish, by polling or by tailing the log as the stand is meant to.
  void start_relay();
  void stop_relay();
  /// Events not published yet.
  [[nodiscard]] std::size_t pending();
  /// Publishes beginnings that no database knows. Throws std::runtime_error when the broker does not take them.
  void publish(std::size_t sagas);
  /// What a beginning looks like on the wire.
  [[nodiscard]] Message message() const;

 private:
  struct Recorded {
    std::vector<std::string> keys;
    std::vector<Outbox::Entry> entries;
  };
  Recorded record_together(std::size_t sagas);
  std::vector<std::string> record(Transaction& transaction, std::size_t sagas);

  Stand& stand_;
  Opener participant_;
  runtime::Part part_;
  SystemClock clock_;
  Failing stopper_;
  telemetry::Log log_;
  postgres::PostgresSettings database_;
  std::unique_ptr<Store> store_;
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<OutboxSource> source_;
  std::optional<runtime::LeaseKeeper> leases_;
  std::optional<runtime::Relay> relay_;
};

}  // namespace quadrille::bench
