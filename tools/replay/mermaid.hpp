#pragma once

#include "replay/timeline.hpp"

#include <string>
#include <vector>

namespace quadrille::replay {

/// A sequence diagram: participants, and an arrow from whom said the cause to whom said the event.
[[nodiscard]] std::string as_mermaid(const std::vector<Entry>& entries);

}  // namespace quadrille::replay
