#pragma once

#include "postgres/postgres_store.hpp"

#include <map>
#include <string>

namespace quadrille::postgres {

using Keywords = std::map<std::string, std::string>;

/// Parses a URL or keyword list. Throws Error(stop) without quoting the text, which may contain a password.
[[nodiscard]] Keywords keywords_of(const std::string& url);

/// The inverse: a connection string for libpq.
[[nodiscard]] std::string text_of(const Keywords& keywords);

/// Adds timeouts, keepalives, the application name and a preference for the primary to the URL. Values from the URL, a
/// service file or the environment take precedence. Throws Error(stop) if the URL is malformed.
[[nodiscard]] std::string connection_string(const PostgresSettings& settings);

}  // namespace quadrille::postgres
