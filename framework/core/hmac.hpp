#pragma once

#include <string>
#include <string_view>

namespace quadrille {

enum class Digest { sha256, sha512 };

/// The HMAC of RFC 2104, as bytes.
[[nodiscard]] std::string hmac(Digest digest, std::string_view key, std::string_view message);

/// Takes a time that does not depend on where the two differ.
[[nodiscard]] bool equal_in_constant_time(std::string_view left, std::string_view right);

}  // namespace quadrille
