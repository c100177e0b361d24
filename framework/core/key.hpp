#pragma once

#include <string>
#include <string_view>

namespace quadrille {

/// Whether `text` can be the key of an aggregate: UTF-8 that a header gives back as it was, so without control
/// characters and without blanks at its ends. `o-1` and `o-1 ` would be one stream to who hears of them.
[[nodiscard]] bool is_key(std::string_view text);

/// The key itself, or its hash if it is malformed or too long for an index. A malformed key fails its own step, and
/// must not fail a statement about the keys of several steps.
[[nodiscard]] std::string index_key(std::string_view key);

}  // namespace quadrille
