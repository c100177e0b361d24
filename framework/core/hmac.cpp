#include "core/hmac.hpp"

#include "quadrille/error.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

namespace quadrille {

std::string hmac(Digest digest, std::string_view key, std::string_view message) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> result{};
  unsigned int size = 0;
  if (HMAC(digest == Digest::sha256 ? EVP_sha256() : EVP_sha512(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(message.data()), message.size(), result.data(), &size) == nullptr)
    throw Error(Disposition::stop, "OpenSSL cannot compute an HMAC; is its configuration restricted?");
  return {result.begin(), result.begin() + size};
}

bool equal_in_constant_time(std::string_view left, std::string_view right) {
  return left.size() == right.size() && CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

}  // namespace quadrille
