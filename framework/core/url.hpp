#pragma once

#include <optional>
#include <string>

namespace quadrille {

/// SCHEME://HOST[:PORT][/PATH][?QUERY], as libcurl reads it. A fragment is dropped.
struct Url {
  std::string scheme;  ///< in lower case
  std::string host;    ///< an IPv6 address has its brackets
  std::string port;    ///< empty if the text has none
  std::string path;    ///< begins with a slash, and is not decoded
  std::string query;   ///< empty, or begins with the question mark

  /// Empty for any other text. A login is refused, so a Url can be shown in messages without its query.
  [[nodiscard]] static std::optional<Url> parse(const std::string& text);
  /// Also empty unless the scheme is http or https.
  [[nodiscard]] static std::optional<Url> parse_http(const std::string& text);

  [[nodiscard]] std::string authority() const { return port.empty() ? host : host + ":" + port; }
  [[nodiscard]] std::string text() const { return scheme + "://" + authority() + path + query; }
  [[nodiscard]] bool is_https() const { return scheme == "https"; }
  [[nodiscard]] bool is_loopback() const;
};

}  // namespace quadrille
