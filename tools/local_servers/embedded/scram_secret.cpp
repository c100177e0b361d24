#include "local_servers/embedded/scram_secret.hpp"

#include "core/base64.hpp"
#include "core/random.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <array>
#include <stdexcept>
#include <string_view>

namespace quadrille::embedded {
namespace {

using Digest = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

void require_digest(bool computed) {
  if (!computed) throw std::runtime_error("OpenSSL cannot compute SHA-256");
}

Digest hmac(const Digest& key, std::string_view text) {
  Digest digest{};
  require_digest(HMAC(EVP_sha256(), key.data(), key.size(), reinterpret_cast<const unsigned char*>(text.data()),
                      text.size(), digest.data(), nullptr) != nullptr);
  return digest;
}

std::string base64(const Digest& bytes) { return to_base64(std::string(bytes.begin(), bytes.end())); }

}  // namespace

// RFC 5802 defines the keys, and RFC 5803 the text.
std::string scram_secret(const std::string& random_password) {
  Digest salt{};
  fill_random(salt);
  Digest salted{};
  require_digest(PKCS5_PBKDF2_HMAC(random_password.data(), static_cast<int>(random_password.size()), salt.data(),
                                   salt.size(), 1, EVP_sha256(), salted.size(), salted.data()) == 1);
  const auto client_key = hmac(salted, "Client Key");
  Digest stored_key{};
  require_digest(SHA256(client_key.data(), client_key.size(), stored_key.data()) != nullptr);
  return "SCRAM-SHA-256$1:" + base64(salt) + "$" + base64(stored_key) + ":" + base64(hmac(salted, "Server Key"));
}

}  // namespace quadrille::embedded
