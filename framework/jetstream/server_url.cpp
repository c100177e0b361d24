#include "jetstream/server_url.hpp"

#include "core/ascii.hpp"
#include "core/percent_encoding.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <sstream>
#include <string_view>

namespace quadrille::jetstream {
namespace {

[[noreturn]] void reject_url(const std::string& problem) {
  throw Error(Disposition::stop, "setting nats-url " + problem +
                                     "; use nats://host:4222 or tls://user:password@host:4222, and percent-encode "
                                     "special characters in a password, such as %2C for a comma");
}

template <class Number>
bool parse_digits(std::string_view text, Number& number, int base) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc{} && end == text.data() + text.size();
}

std::string host_and_port(std::string_view text) {
  text = text.substr(0, text.find('/'));
  const auto colon = text.ends_with(']') ? std::string_view::npos : text.rfind(':');
  const auto host = text.substr(0, colon);
  const auto digits = colon == std::string_view::npos ? std::string_view() : text.substr(colon + 1);
  std::uint16_t port = 4222;
  if (!digits.empty() && (!parse_digits(digits, port, 10) || port == 0)) reject_url("has an invalid port");
  return std::string(host.empty() ? "localhost" : host) + ":" + std::to_string(port);
}

ServerUrl parse_server_url(std::string_view text) {
  ServerUrl url;
  if (const auto end = text.find("://"); end != std::string_view::npos) {
    std::string scheme(text.substr(0, end));
    std::ranges::transform(scheme, scheme.begin(), ascii::to_lower);
    url.tls = scheme == "tls" || scheme == "nats+tls";
    if (!url.tls && scheme != "nats" && scheme != "tcp") reject_url("has an unsupported scheme");
    text.remove_prefix(end + 3);
  }
  if (const auto at = text.rfind('@'); at != std::string_view::npos) {
    const auto login = text.substr(0, at);
    const auto colon = login.find(':');
    url.user = percent_decode(login.substr(0, colon));
    if (colon != std::string_view::npos) url.password = percent_decode(login.substr(colon + 1));
    text.remove_prefix(at + 1);
  }
  url.address = host_and_port(text);
  return url;
}

}  // namespace

std::vector<ServerUrl> parse_server_urls(const std::string& list) {
  constexpr const char* blanks = " \t\r\n";
  std::vector<ServerUrl> urls;
  std::istringstream entries(list);
  for (std::string entry; std::getline(entries, entry, ',');)
    if (const auto begin = entry.find_first_not_of(blanks); begin != std::string::npos)
      urls.push_back(parse_server_url(entry.substr(begin, entry.find_last_not_of(blanks) + 1 - begin)));
  if (urls.empty()) throw Error(Disposition::stop, "setting nats-url is empty; such as nats://127.0.0.1:4222");
  return urls;
}

}  // namespace quadrille::jetstream
