#pragma once

#include "quadrille/edge.hpp"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <array>

namespace seats {

/// HMAC-SHA256 in Base64.
inline std::string signature(const std::string& secret, const std::string& body) {
  std::array<unsigned char, 32> digest{};
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
       reinterpret_cast<const unsigned char*>(body.data()), body.size(), digest.data(), nullptr);
  std::array<unsigned char, 45> text{};
  return {text.begin(), text.begin() + EVP_EncodeBlock(text.data(), digest.data(), digest.size())};
}

inline auto signed_with(const std::string& secret) {
  return [secret](const quadrille::Webhook::Request& request) {
    const auto expected = signature(secret, request.body);
    const auto sent = request.headers.find("x-signature");
    return sent != request.headers.end() && sent->second.size() == expected.size() &&
           CRYPTO_memcmp(sent->second.data(), expected.data(), expected.size()) == 0;
  };
}

}  // namespace seats
