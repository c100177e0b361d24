#include "http/routes.hpp"

#include "core/lower_case.hpp"
#include "core/utf8.hpp"
#include "http/body.hpp"

#include <charconv>

namespace quadrille::http {
namespace {

/// %41 -> A. What is no such triple stays as it is.
std::string decoded(std::string_view text, bool plus_is_space) {
  std::string result;
  result.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned byte = 0;
    const auto* digits = text.data() + i + 1;
    if (text[i] == '%' && i + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      result += static_cast<char>(byte);
      i += 2;
    } else {
      result += plus_is_space && text[i] == '+' ? ' ' : text[i];
    }
  }
  return result;
}

/// The part of `path` behind the route's and a slash; nothing where it is another path.
std::optional<std::string> rest_below(const Route& route, std::string_view path) {
  if (!path.starts_with(route.path) || path.size() < route.path.size() + 2 || path[route.path.size()] != '/')
    return std::nullopt;
  const auto rest = path.substr(route.path.size() + 1);
  // A slash in a key is written as %2F, which is no border between parts.
  return rest.find('/') == std::string_view::npos ? std::optional(decoded(rest, false)) : std::nullopt;
}

/// Some clients send the header with a plain body, for example to name its character set.
bool has_encoded_body(const Request& request) {
  const auto encoding = lower_case(request.header("content-encoding"));
  return !encoding.empty() && encoding != "identity" && !is_text(request.body);
}

}  // namespace

std::multimap<std::string, std::string> read_form(std::string_view text) {
  std::multimap<std::string, std::string> values;
  while (!text.empty()) {
    const auto pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(pair.size() + 1, text.size()));
    if (pair.empty()) continue;
    const auto equals = std::min(pair.find('='), pair.size());
    values.emplace(decoded(pair.substr(0, equals), true),
                   equals == pair.size() ? std::string() : decoded(pair.substr(equals + 1), true));
  }
  return values;
}

const Route* Routes::find(std::string_view target, Request& request, Response& refusal) const {
  target = target.substr(0, target.find('#'));
  const auto path = target.substr(0, target.find('?'));
  if (path.size() < target.size()) request.query = read_form(target.substr(path.size() + 1));
  request.path = decoded(path, false);
  std::string other_method;
  for (const auto& route : routes_) {
    auto rest = route.below ? rest_below(route, path) : std::nullopt;
    if (!rest && (route.below || request.path != route.path)) continue;
    if (route.method == request.method || (route.method == "GET" && request.method == "HEAD")) {
      if (has_encoded_body(request)) {
        refusal = problem(415, "Content-Encoding not supported",
                          "Send the body uncompressed and without a Content-Encoding header.");
        refusal.headers["Accept-Encoding"] = "identity";
        return nullptr;
      }
      request.rest = std::move(rest).value_or("");
      return &route;
    }
    if (other_method.find(route.method) == std::string::npos)
      other_method += (other_method.empty() ? "" : ", ") + route.method;
  }
  refusal = other_method.empty() ? problem(404, "Route not found", request.method + " " + request.path)
                                 : problem(405, "Method not allowed", request.path + " takes " + other_method);
  if (!other_method.empty()) refusal.headers["Allow"] = other_method;
  return nullptr;
}

}  // namespace quadrille::http
