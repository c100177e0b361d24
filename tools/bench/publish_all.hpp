#pragma once

#include "local_servers/embedded/probe.hpp"
#include "ports/broker.hpp"

#include <chrono>
#include <cstddef>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::bench {

/// Until the broker has them all, as a relay would: a busy one answers some too late, and knows by the id what it has.
inline void publish_all(Broker& broker, std::vector<Message> messages) {
  const auto all_stored = [&] {
    const auto answers = broker.publish(messages);
    std::vector<Message> left;
    for (std::size_t i = 0; i < messages.size(); ++i)
      if (answers[i] != Published::stored) left.push_back(std::move(messages[i]));
    messages = std::move(left);
    return messages.empty();
  };
  if (!embedded::await(all_stored, std::chrono::minutes(1)))
    throw std::runtime_error("the broker did not accept " + std::to_string(messages.size()) + " messages in a minute");
}

}  // namespace quadrille::bench
