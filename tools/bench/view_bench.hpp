#pragma once

#include <string>

namespace quadrille::bench {

/// Times `quadrille graph` for each view of generated systems, from its start until the file is written. Returns a
/// table or JSON.
[[nodiscard]] std::string measure_views(bool quick, bool as_json);

}  // namespace quadrille::bench
