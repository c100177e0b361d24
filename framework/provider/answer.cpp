#include "core/json_member.hpp"
#include "core/lower_case.hpp"
#include "provider/outcome.hpp"
#include "quadrille/provider.hpp"

#include <charconv>
#include <exception>
#include <utility>

namespace quadrille {

ProviderAnswer::ProviderAnswer(std::string call, std::string_view recorded, bool requires_json)
    : call_(std::move(call)), exceptions_(std::uncaught_exceptions()) {
  if (const auto headers = detail::after_word(detail::headers_word, recorded))
    headers_ = provider::parse_body(headers->substr(0, headers->find('\n'))).value_or(nlohmann::json());
  recorded = detail::without_headers(recorded);
  if (recorded == detail::lost_word) {
    kind_ = Kind::lost;
  } else if (const auto decline = provider::after_word(detail::declined_word, recorded)) {
    kind_ = Kind::declined;
    body_ = *decline;
  } else if (const auto absence = provider::after_word(detail::missing_word, recorded)) {
    kind_ = Kind::missing;
    body_ = *absence;
  } else {
    body_ = provider::after_word(provider::success_word, recorded).value_or(recorded);
  }
  is_examined_ = kind_ == Kind::success;
  if (auto parsed = provider::parse_body(body_))
    json_ = std::move(*parsed);
  else if (requires_json && kind_ == Kind::success)  // only an operator or a test can have given it
    throw Error(
        Disposition::park,
        "the answer to " + call_ + " is not JSON; settle the call with the provider's JSON body, or with 'declined'");
}

// A container's destructor must not throw, so an unexamined decline never gets into one.
ProviderAnswer::ProviderAnswer(const ProviderAnswer& other)
    : call_(other.call_),
      kind_(other.kind_),
      body_(other.body_),
      json_(other.json_),
      headers_(other.headers_),
      exceptions_(other.exceptions_) {
  other.require_examined();
}

// NOLINTNEXTLINE(performance-noexcept-move-constructor,bugprone-exception-escape)
ProviderAnswer& ProviderAnswer::operator=(ProviderAnswer&& other) {
  if (this == &other) return *this;
  if (kind_ != Kind::lost) require_examined();
  call_ = std::move(other.call_);
  kind_ = other.kind_;
  body_ = std::move(other.body_);
  json_ = std::move(other.json_);
  headers_ = std::move(other.headers_);
  is_examined_ = std::exchange(other.is_examined_, true);
  return *this;
}

// NOLINTNEXTLINE(bugprone-exception-escape)
ProviderAnswer::~ProviderAnswer() noexcept(false) {
  if (std::uncaught_exceptions() <= exceptions_ && kind_ != Kind::lost) require_examined();
}

void ProviderAnswer::require_examined() const {
  if (is_examined_) return;
  if (kind_ == Kind::lost)
    throw Error(Disposition::park, "the answer to " + call_ + " was lost, and the step does not ask is_lost()");
  if (kind_ == Kind::missing)
    throw Error(Disposition::park, call_ + " returned 404, and the step does not ask is_missing()");
  throw Error(Disposition::park, call_ + " was declined" + provider::code_in(body_) +
                                     ", and the step does not ask is_declined(); add that, or dismiss the call to "
                                     "send it again");
}

bool ProviderAnswer::is_declined() const {
  if (kind_ == Kind::lost) require_examined();
  if (kind_ != Kind::declined) return false;
  is_examined_ = true;
  return true;
}

bool ProviderAnswer::is_missing() const {
  is_examined_ |= kind_ == Kind::missing;
  return kind_ == Kind::missing;
}

bool ProviderAnswer::is_lost() const {
  is_examined_ |= kind_ == Kind::lost;
  return kind_ == Kind::lost;
}

std::string ProviderAnswer::header(std::string_view name) const {
  require_examined();
  for (const auto& recorded : headers_.items())  // an operator may have written them
    if (lower_case(recorded.key()) == lower_case(std::string(name))) return scalar_text(recorded.value());
  if (kind_ != Kind::success) return {};
  throw Error(Disposition::park,
              "the answer to " + call_ + " has no header '" + std::string(name) +
                  "'; check that ProviderOptions::response_headers lists it, or settle the call with an answer whose "
                  "first line is response-headers {\"" +
                  std::string(name) + "\":\"VALUE\"}",
              ReasonClass::technical);
}

const nlohmann::json& ProviderAnswer::json() const {
  require_examined();
  return json_;
}

const std::string& ProviderAnswer::body() const {
  require_examined();
  return body_;
}

const nlohmann::json* ProviderAnswer::find(std::string_view member) const {
  const auto* value = find_member(json(), member);
  return value == nullptr || value->is_null() ? nullptr : value;
}

bool ProviderAnswer::has(std::string_view member) const { return find(member) != nullptr; }

std::string ProviderAnswer::text(std::string_view member) const {
  if (const auto* value = find(member); value != nullptr && value->is_primitive()) return scalar_text(*value);
  if (kind_ != Kind::success) return {};
  throw Error(Disposition::park, "the answer to " + call_ + " has no text '" + std::string(member) + "'",
              ReasonClass::technical);
}

std::int64_t ProviderAnswer::integer(std::string_view member) const {
  const auto* value = find(member);
  const auto digits = value == nullptr ? std::string() : scalar_text(*value);
  std::int64_t number = 0;
  const auto* end = digits.data() + digits.size();
  if (const auto read = std::from_chars(digits.data(), end, number); read.ec == std::errc() && read.ptr == end)
    return number;
  throw Error(Disposition::park, "the answer to " + call_ + " has no integer '" + std::string(member) + "'",
              ReasonClass::technical);
}

std::string ProviderResponse::text(std::string_view member) const {
  const auto* value = find_member(json, member);
  return value != nullptr && value->is_primitive() && !value->is_null() ? scalar_text(*value) : "";
}

std::string ProviderResponse::header(std::string_view name) const {
  const auto value = headers.find(lower_case(std::string(name)));
  return value == headers.end() ? "" : value->second;
}

}  // namespace quadrille
