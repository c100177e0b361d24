#pragma once

#include <string>
#include <string_view>

namespace quadrille::http {

/// The bytes for `Content-Encoding: gzip`.
[[nodiscard]] std::string gzip(std::string_view bytes);

}  // namespace quadrille::http
