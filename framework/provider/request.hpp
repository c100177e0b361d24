#pragma once

#include "http/http_client.hpp"
#include "quadrille/detail/provider_stand_in.hpp"
#include "quadrille/provider.hpp"

#include <string>

namespace quadrille::provider {

using http::Exchange;
using http::Headers;
using http::retry_after_in;

enum class Encoding : std::uint8_t { json, form, query };

struct Request : detail::ProviderRequest {
  std::string name;  ///< for error messages, so it has none of the step's values: "bank POST /charges/{}"
  std::string body;
  Headers headers;
  Encoding encoding = Encoding::json;
  bool is_read = false;  ///< a GET, or a request with ProviderCall::only_reads
};

/// Throws Error(park) for a path, a method, a header or a value that cannot be sent as it is.
[[nodiscard]] Request make_request(const std::string& provider, Encoding encoding, const ProviderPath& path,
                                   const nlohmann::json& members, const ProviderCall& call, bool repeats_names = false);

/// The body with the idempotency key as one more member. Throws Error(park) if the body has no place for it.
[[nodiscard]] std::string body_with_key(const Request& request, const ProviderOptions& options, const std::string& key);

/// A null is left out.
[[nodiscard]] std::string form_of(const nlohmann::json& members, bool repeats_names);

/// Whether a header can have this name and value without changing the rest of the request.
[[nodiscard]] bool is_header(const std::string& name, const std::string& value);

}  // namespace quadrille::provider
