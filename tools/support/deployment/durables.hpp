#pragma once

#include "jetstream/server_api.hpp"
#include "ports/broker.hpp"

#include <map>
#include <string>
#include <vector>

namespace quadrille::deploy {

/// The consumers that the stream of events keeps, by the participant whose they are, with name and filter. They outlive
/// every other sign of one that is down: what it has said that it runs vanishes after an hour. Nothing where the server
/// does not answer, or forbids to ask.
[[nodiscard]] std::map<std::string, std::vector<ConsumerSpec>> durables(const jetstream::ServerApi& api);

/// The default layout if the server does not tell.
[[nodiscard]] Layout layout_of(const jetstream::ServerApi& api);

}  // namespace quadrille::deploy
