#include "core/sha256.hpp"

#include "core/hex.hpp"
#include "quadrille/error.hpp"

#include <openssl/evp.h>

#include <array>

namespace quadrille {

std::string sha256(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha256(), nullptr) != 1)
    throw Error(Disposition::stop, "OpenSSL cannot compute SHA-256; is its configuration restricted?");
  return hex_encode({reinterpret_cast<const char*>(digest.data()), size});
}

}  // namespace quadrille
