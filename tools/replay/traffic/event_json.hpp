#pragma once

#include "core/event.hpp"

#include <string_view>

namespace quadrille::traffic {

/// The event in one line of NDJSON. Throws std::runtime_error with the field, the cause and the fix.
[[nodiscard]] Event event_from_json(std::string_view line);

}  // namespace quadrille::traffic
