#include "tracker/access/token.hpp"

#include "core/secret_file.hpp"
#include "quadrille/error.hpp"

#include <openssl/crypto.h>

namespace quadrille::tracker {
namespace {

/// 128 bits where it is random and hexadecimal: more than anybody can try.
constexpr std::size_t shortest_token = 32;

}  // namespace

bool same_secret(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

std::string read_token(const std::string& setting, const std::string& file) {
  if (file.empty()) return "";
  auto token = read_secret_file("setting " + setting, file);
  if (token.size() < shortest_token)
    throw Error(Disposition::stop, "setting " + setting + ": " + file + " holds no token of at least " +
                                       std::to_string(shortest_token) +
                                       " characters; create one with: openssl rand -hex 24");
  return token;
}

}  // namespace quadrille::tracker
