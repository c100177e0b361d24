#pragma once

#include "quadrille/edge.hpp"
#include "quadrille/setting.hpp"

#include <chrono>
#include <functional>
#include <string>

/// Checks of webhook signatures, for the option `verify` of a route:
///
///     quadrille::Secret key{"bank-key", "Signs the bank's webhooks"};  // a member of the step class
///     ... {.id = "id", .verify = quadrille::stripe_signature(key)}
///
/// The secret must outlive the check. Its file is read for each request, and each of its lines is a key, so two keys
/// can be valid during a rotation. An empty secret accepts nothing. The checks are thread-safe.
namespace quadrille {

using SignatureCheck = std::function<bool(const Webhook::Request&)>;

/// The header holds an HMAC-SHA256 or HMAC-SHA512 of the body, in hexadecimal or Base64, optionally after `sha256=` or
/// `sha512=`.
[[nodiscard]] SignatureCheck hmac_signature(const Secret& secret, std::string header);

/// The header Stripe-Signature. Its timestamp may differ from this machine's clock by `tolerance`.
[[nodiscard]] SignatureCheck stripe_signature(const Secret& secret,
                                              std::chrono::seconds tolerance = std::chrono::minutes(5));

/// The symmetric signatures of the Standard Webhooks specification. A key is Base64, optionally after `whsec_`. The
/// check throws Error if no key has that form.
[[nodiscard]] SignatureCheck standard_webhooks_signature(const Secret& secret,
                                                         std::chrono::seconds tolerance = std::chrono::minutes(5));

/// @cond
SignatureCheck hmac_signature(const Secret&&, std::string) = delete;
SignatureCheck stripe_signature(const Secret&&, std::chrono::seconds = {}) = delete;
SignatureCheck standard_webhooks_signature(const Secret&&, std::chrono::seconds = {}) = delete;
/// @endcond

}  // namespace quadrille
