#include "http/routes.hpp"

#include "core/lower_case.hpp"
#include "core/percent_encoding.hpp"
#include "core/utf8.hpp"
#include "http/body.hpp"

#include <algorithm>

namespace quadrille::http {
namespace {

std::string form_decoded(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return percent_decode(spaced);
}

/// The part of `path` behind the route's and a slash; nothing where it is another path.
std::optional<std::string> rest_below(const Route& route, std::string_view path) {
  if (!path.starts_with(route.path) || path.size() < route.path.size() + 2 || path[route.path.size()] != '/')
    return std::nullopt;
  const auto rest = path.substr(route.path.size() + 1);
  // A slash in a key is written as %2F, which is no border between parts.
  return rest.find('/') == std::string_view::npos ? std::optional(percent_decode(rest)) : std::nullopt;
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
    values.emplace(form_decoded(pair.substr(0, equals)),
                   equals == pair.size() ? std::string() : form_decoded(pair.substr(equals + 1)));
  }
  return values;
}

const Route* Routes::find(std::string_view target, Request& request, Response& refusal) const {
  target = target.substr(0, target.find('#'));
  const auto path = target.substr(0, target.find('?'));
  if (path.size() < target.size()) request.query = read_form(target.substr(path.size() + 1));
  request.path = percent_decode(path);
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
