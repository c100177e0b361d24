#pragma once

#include "graph/drawing.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "replay/archive/archive.hpp"

namespace quadrille::tool {

struct ObservedSaga {
  graph::Drawing drawing;
  std::string text;  ///< the same for a terminal
};

/// Reads all messages of a server without contracts that were stored in the window, and finds the flow of their sagas.
/// Without `correlation`, it chooses the names that group them. Throws if a stream cannot be read, or if there is no
/// saga.
[[nodiscard]] ObservedSaga observe_saga(const jetstream::JetStreamSettings& server, const archive::Window& window,
                                        std::string correlation);

}  // namespace quadrille::tool
