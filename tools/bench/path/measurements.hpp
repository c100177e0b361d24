#pragma once

#include "path/saga_load.hpp"
#include "path/stand.hpp"

#include <chrono>

namespace quadrille::bench {

/// Sagas at 80 per cent of the highest rate for that long, then at twice that rate for a while, line by line. False
/// where something was lost or doubled, or where memory, open files or an outbox grew with the time.
[[nodiscard]] bool soak(Stand& stand, SagaLoad& load, std::chrono::seconds length);

}  // namespace quadrille::bench
