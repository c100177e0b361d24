#include "quadrille/signature.hpp"

#include "core/base64.hpp"
#include "core/hex.hpp"
#include "core/hmac.hpp"
#include "core/lower_case.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <vector>

namespace quadrille {
namespace {

using SignatureParts = std::vector<std::string>;

/// The parts between separators that start with `prefix`, without that prefix and without surrounding spaces.
SignatureParts parts_of(const std::string& text, char separator, std::string_view prefix = {}) {
  SignatureParts parts;
  std::istringstream stream(text);
  for (std::string part; std::getline(stream >> std::ws, part, separator);) {
    part.erase(part.find_last_not_of(" \t\r") + 1);
    if (part.starts_with(prefix) && part.size() > prefix.size()) parts.push_back(part.substr(prefix.size()));
  }
  return parts;
}

std::string header_of(const Webhook::Request& request, const std::string& name) {
  const auto found = request.headers.find(name);
  return found == request.headers.end() ? "" : found->second;
}

bool is_spelling_of(const std::string& sent, const std::string& bytes) {
  return equal_in_constant_time(lower_case(sent), hex_encode(bytes)) || equal_in_constant_time(sent, to_base64(bytes));
}

bool is_signed(const std::string& message, const SignatureParts& keys, const SignatureParts& signatures,
               Digest digest = Digest::sha256) {
  return std::ranges::any_of(keys, [&](const std::string& key) {
    const auto expected = hmac(digest, key, message);
    return std::ranges::any_of(signatures, [&](const std::string& sent) { return is_spelling_of(sent, expected); });
  });
}

/// `timestamp` counts the seconds since 1970.
bool is_recent(const std::string& timestamp, std::chrono::seconds tolerance) {
  std::uint32_t seconds = 0;
  const auto* end = timestamp.data() + timestamp.size();
  const auto parsed = std::from_chars(timestamp.data(), end, seconds);
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch());
  return parsed.ec == std::errc{} && parsed.ptr == end &&
         std::chrono::abs(now - std::chrono::seconds(seconds)) <= tolerance;
}

SignatureParts decoded_keys(const Secret& secret) {
  constexpr std::string_view prefix = "whsec_";
  const auto lines = parts_of(secret.get(), '\n');
  SignatureParts keys;
  for (auto line : lines) {
    if (line.starts_with(prefix)) line.erase(0, prefix.size());
    line.append((4 - line.size() % 4) % 4, '=');
    if (auto key = from_base64(line); key && !key->empty()) keys.push_back(std::move(*key));
  }
  if (keys.empty() && !lines.empty())
    throw Error(Disposition::retry,
                "the secret of a Standard Webhooks signature is not Base64; copy it as the provider shows it",
                ReasonClass::configuration);
  return keys;
}

}  // namespace

SignatureCheck hmac_signature(const Secret& secret, std::string header) {
  return [&secret, name = lower_case(std::move(header))](const Webhook::Request& request) {
    auto sent = header_of(request, name);
    if (sent.starts_with("sha256=") || sent.starts_with("sha512=")) sent.erase(0, sent.find('=') + 1);
    constexpr std::size_t longest_sha256 = 64;
    return is_signed(request.body, parts_of(secret.get(), '\n'), {sent},
                     sent.size() <= longest_sha256 ? Digest::sha256 : Digest::sha512);
  };
}

SignatureCheck stripe_signature(const Secret& secret, std::chrono::seconds tolerance) {
  return [&secret, tolerance](const Webhook::Request& request) {
    const auto header = header_of(request, "stripe-signature");
    const auto times = parts_of(header, ',', "t=");
    return times.size() == 1 && is_recent(times.front(), tolerance) &&
           is_signed(times.front() + "." + request.body, parts_of(secret.get(), '\n'), parts_of(header, ',', "v1="));
  };
}

SignatureCheck standard_webhooks_signature(const Secret& secret, std::chrono::seconds tolerance) {
  return [&secret, tolerance](const Webhook::Request& request) {
    const auto time = header_of(request, "webhook-timestamp");
    return is_recent(time, tolerance) &&
           is_signed(header_of(request, "webhook-id") + "." + time + "." + request.body, decoded_keys(secret),
                     parts_of(header_of(request, "webhook-signature"), ' ', "v1,"));
  };
}

}  // namespace quadrille
