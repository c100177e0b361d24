#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "ports/broker.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace quadrille::deploy {

struct Retired {
  std::size_t consumers = 0;  ///< that the broker kept for it
  bool registered = false;    ///< it had said within the last hour that it runs
};

/// Takes a participant that runs no more out of the broker: the consumers it kept, and what it has said that it runs.
/// Whoever follows the registry hears of it, the tracker among them. Its events stay. Throws Error(stop) where an
/// instance still reads, and where the server does not do it; called again it goes on.
[[nodiscard]] Retired retire(const jetstream::JetStreamSettings& settings, const std::string& participant);

/// Whose retirement a message of the registry tells; nothing where it tells none.
[[nodiscard]] std::optional<std::string> retired_in(const Delivery& delivery);

}  // namespace quadrille::deploy
