#pragma once

#include "checker/load.hpp"
#include "jetstream/jetstream_broker.hpp"

#include <string>

namespace quadrille::deploy {

/// Why the contracts would misread what a running participant stores, as a clause. Empty if they would not, or if
/// nothing runs. A participant makes the same comparison with its database when it starts.
[[nodiscard]] std::string misread_events(const jetstream::JetStreamSettings& settings,
                                         const checker::Contracts& contracts);

}  // namespace quadrille::deploy
