#pragma once

#include "checker/asyncapi/application.hpp"

namespace quadrille::asyncapi {

/// Which sent message reaches which received one. All numbers are places in System::messages.
struct Connections {
  std::vector<MessageIds> receivers;  ///< of each sent message, ascending
  /// The received and the sent message of each connection whose names differ or whose address is unknown.
  std::set<std::pair<std::size_t, std::size_t>> assumed;
  /// For a received message, a message of another service at its address.
  std::map<std::size_t, std::size_t> neighbours;
};

[[nodiscard]] Connections find_connections(const System& system);

}  // namespace quadrille::asyncapi
