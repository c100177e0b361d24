#include "adapters/servers/operator_mode.hpp"

#include <nlohmann/json.hpp>
#include <openssl/evp.h>

#include <memory>
#include <string_view>
#include <vector>

namespace quadrille::servers {
namespace {

using Bytes = std::vector<unsigned char>;

/// Base32 (5 bits) or base64url (6 bits), without padding.
template <class Range>
std::string encode(const Range& bytes, unsigned bits) {
  const std::string_view digits = bits == 5 ? "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
                                            : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string text;
  unsigned buffer = 0;
  unsigned filled = 0;
  for (const auto byte : bytes) {
    buffer = buffer << 8U | static_cast<unsigned char>(byte);
    for (filled += 8; filled >= bits; filled -= bits) text += digits[(buffer >> (filled - bits)) % digits.size()];
  }
  if (filled > 0) text += digits[(buffer << (bits - filled)) % digits.size()];
  return text;
}

class NKey {
 public:
  /// `kind` is the first letter of the public key: O for an operator, A for an account, U for a user.
  explicit NKey(char kind) : kind_(static_cast<unsigned>(kind - 'A')) {}

  [[nodiscard]] std::string public_key() const { return text({low(kind_ << 3U)}, EVP_PKEY_get_raw_public_key); }
  [[nodiscard]] std::string seed() const {
    return text({low(unsigned{'S' - 'A'} << 3U | kind_ >> 2U), low(kind_ << 6U)}, EVP_PKEY_get_raw_private_key);
  }
  [[nodiscard]] std::string issue_jwt(const NKey& subject, nlohmann::json claims) const {
    claims["version"] = 2;
    const nlohmann::json header{{"typ", "JWT"}, {"alg", "ed25519-nkey"}};
    const nlohmann::json body{{"iat", 1}, {"iss", public_key()}, {"sub", subject.public_key()}, {"nats", claims}};
    const auto payload = encode(header.dump(), 6) + "." + encode(body.dump(), 6);
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    Bytes signature(64);
    auto size = signature.size();
    EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get());
    EVP_DigestSign(context.get(), signature.data(), &size, Bytes(payload.begin(), payload.end()).data(),
                   payload.size());
    return payload + "." + encode(signature, 6);
  }

 private:
  static unsigned char low(unsigned value) { return static_cast<unsigned char>(value); }

  /// The prefix, one half of the key and a CRC-16 (XMODEM), in base32.
  [[nodiscard]] std::string text(Bytes bytes, decltype(&EVP_PKEY_get_raw_public_key) half) const {
    std::size_t size = 32;
    bytes.resize(bytes.size() + size);
    half(key_.get(), &bytes[bytes.size() - size], &size);
    unsigned crc = 0;
    for (const unsigned byte : bytes) {
      crc ^= byte << 8U;
      for (int bit = 0; bit < 8; ++bit) crc = (crc << 1U) ^ ((crc & 0x8000U) != 0 ? 0x1021U : 0U);
    }
    bytes.push_back(low(crc));
    bytes.push_back(low(crc >> 8U));
    return encode(bytes, 5);
  }

  unsigned kind_;
  std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"),
                                                           EVP_PKEY_free};
};

}  // namespace

OperatorMode make_operator_mode() {
  const NKey root('O');
  const NKey system('A');
  const NKey account('A');
  const NKey user('U');
  nlohmann::json limits;
  const auto preload = [&](const NKey& key) {
    return key.public_key() + ": \"" + root.issue_jwt(key, {{"type", "account"}, {"limits", limits}}) + "\"\n";
  };
  for (const auto* limit : {"subs", "data", "payload", "imports", "exports", "conn"}) limits[limit] = -1;
  auto accounts = preload(system);
  for (const auto* limit : {"mem_storage", "disk_storage", "streams", "consumer"}) limits[limit] = -1;
  accounts += preload(account);
  const auto jwt = account.issue_jwt(user, {{"type", "user"}, {"subs", -1}, {"data", -1}, {"payload", -1}});
  return {.server_config = "operator: \"" + root.issue_jwt(root, {{"type", "operator"}}) + "\"\nsystem_account: " +
                           system.public_key() + "\nresolver: MEMORY\nresolver_preload: {\n" + accounts + "}\n",
          .user_key = user.public_key(),
          .user_seed = user.seed(),
          .credentials = "-----BEGIN NATS USER JWT-----\r\n" + jwt +
                         "\r\n------END NATS USER JWT------\r\n\r\n"
                         "-----BEGIN USER NKEY SEED-----\r\n" +
                         user.seed() + "\r\n------END USER NKEY SEED------\r\n"};
}

}  // namespace quadrille::servers
