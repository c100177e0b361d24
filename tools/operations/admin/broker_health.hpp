#pragma once

#include "jetstream/jetstream_broker.hpp"

namespace quadrille::admin {

struct BrokerHealth {
  bool has_jetstream = true;
  std::vector<std::string> problems;
};

/// Finds out why NATS stores no events, or soon will not, as far as this user may look.
[[nodiscard]] BrokerHealth broker_health(const jetstream::JetStreamSettings& settings);

}  // namespace quadrille::admin
