#include "provider/outcome.hpp"

#include "core/base64.hpp"
#include "core/json_member.hpp"
#include "core/strict_json.hpp"

#include <algorithm>
#include <cctype>

namespace quadrille::provider {
namespace {

constexpr std::chrono::seconds min_pause{1};
constexpr std::chrono::seconds usual_pause{5};  ///< after a 429 without Retry-After

std::string with_word(std::string_view word, const std::string& body) { return std::string(word) + " " + body; }

/// A provider may quote the token, and answers are recorded. A short token could be part of any text by chance.
std::string without_token(std::string body, const std::string& token) {
  constexpr std::size_t min_length = 12;
  if (token.size() < min_length) return body;
  const auto colon = token.find(':');  // of `user:password`, either of which may be the key
  for (const auto& form : {token, to_base64(token), token.substr(0, colon), token.substr(colon + 1)}) {
    std::string escaped;  // as some JSON writers have it
    for (const char c : form) escaped += c == '/' ? std::string("\\/") : std::string(1, c);
    for (const auto& text : {form, escaped})
      for (auto at = body.find(text); text.size() >= min_length && at != std::string::npos;
           at = body.find(text, at + 1))
        body.replace(at, text.size(), "***");
  }
  return body;
}

/// A read changes nothing, so its result is never in doubt.
[[noreturn]] void throw_unknown(const Expectation& expected, const std::string& cause,
                                std::chrono::seconds delay = {}) {
  if (!expected.is_read) throw Unknown(expected.call + " (" + cause + ")", delay);
  const auto text = expected.call + " has failed: " + cause;
  if (delay.count() > 0) throw RetryAfter(delay, text);
  throw Error(Disposition::retry, text);
}

[[noreturn]] void throw_not_sent(const Exchange& exchange, const Expectation& expected) {
  const auto flag = "--" + expected.provider;
  throw Error(Disposition::retry,
              expected.call + " was not sent: " + exchange.failure + "; check " + flag + "-url" +
                  (exchange.is_misconfigured ? ", " + flag + "-tls-ca and " + flag + "-tls-certificate" : ""),
              exchange.is_misconfigured ? ReasonClass::configuration : ReasonClass::technical);
}

std::string success_of(const Exchange& exchange, const Expectation& expected) {
  const auto status = "status " + std::to_string(exchange.status);
  const auto body = without_token(exchange.body, expected.token);
  if (!exchange.failure.empty()) throw_unknown(expected, status + ", but " + exchange.failure);
  if (expected.requires_json && !parse_body(body)) throw_unknown(expected, status + ", but the response is not JSON");
  const bool is_ambiguous = after_word(detail::declined_word, body) || after_word(detail::missing_word, body) ||
                            after_word(success_word, body);
  return is_ambiguous ? with_word(success_word, body) : body;
}

}  // namespace

std::optional<std::string_view> after_word(std::string_view word, std::string_view recorded) {
  if (!recorded.starts_with(word)) return std::nullopt;
  if (recorded.size() == word.size()) return std::string_view();
  if (std::isspace(static_cast<unsigned char>(recorded[word.size()])) == 0) return std::nullopt;
  return recorded.substr(word.size() + 1);
}

std::optional<nlohmann::json> parse_body(std::string_view body) {
  if (body.find_first_not_of(" \t\r\n") == std::string_view::npos) return std::make_optional<nlohmann::json>();
  try {
    return std::make_optional<nlohmann::json>(parse_strict_json(body));
  } catch (const JsonError&) {
    return std::nullopt;
  }
}

std::string code_in(std::string_view body, const std::string& token) {
  constexpr std::size_t max_length = 48;
  constexpr std::ptrdiff_t max_digits = 5;  // more may be the number of a card or an account
  const auto json = parse_body(body);
  if (!json) return {};
  const auto is_digit = [](unsigned char c) { return std::isdigit(c) != 0; };
  const auto is_plain = [](unsigned char c) { return c < 0x80 && (std::isalnum(c) != 0 || c == '_' || c == '-'); };
  for (const auto* name : {"error.code", "code", "error_code", "errors.0.code", "error.type", "error"}) {
    const auto* value = find_member(*json, name);
    if (value == nullptr || (!value->is_string() && !value->is_number_integer())) continue;
    const auto code = scalar_text(*value);
    if (!code.empty() && code.size() <= max_length && std::ranges::all_of(code, is_plain) &&
        std::ranges::count_if(code, is_digit) <= max_digits && (token.empty() || code.find(token) == std::string::npos))
      return " (" + code + ")";
  }
  return {};
}

std::string recorded_answer(const Exchange& exchange, const Expectation& expected) {
  const int status = exchange.status;
  if (!exchange.may_have_arrived) throw_not_sent(exchange, expected);
  if (status < 200) throw_unknown(expected, exchange.failure);
  if (status < 300) return success_of(exchange, expected);

  // The status alone says that nothing was applied, so a body that is cut off is only left out.
  const auto body = exchange.failure.empty() ? without_token(exchange.body, expected.token) : std::string();
  if (expected.declines.contains(status)) return with_word(detail::declined_word, body);
  if (expected.is_read && status == 404) return with_word(detail::missing_word, body);

  const auto result = std::to_string(status) + code_in(body, expected.token);
  const auto text = expected.call + " returned " + result;
  const auto pause = std::max(min_pause, exchange.retry_after.value_or(usual_pause));
  // A 409 can mean that a request with this key is still running, and a 302 or 303 can follow a success.
  if (status >= 500 || status == 409 || (!expected.is_read && (status == 302 || status == 303)))
    throw_unknown(expected, "status " + result, exchange.retry_after ? pause : std::chrono::seconds());
  if (status == 429) throw RetryAfter(pause, text);
  if (status == 408 || status == 425) throw Error(Disposition::retry, text);
  const auto flag = "--" + expected.provider;
  if (status < 400)
    throw Error(Disposition::park, text + "; redirects are not followed, so correct " + flag + "-url",
                ReasonClass::configuration);
  if (status == 401 || status == 403)
    throw Error(Disposition::park, text + "; check " + flag + "-token-file", ReasonClass::configuration);
  throw Error(Disposition::park, text);
}

}  // namespace quadrille::provider
