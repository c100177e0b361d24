#pragma once

#include "provider/connections.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace quadrille::provider {

/// How the response to one request is judged.
struct Expectation {
  std::string provider;
  std::string call;  ///< Request::name
  bool is_read = false;
  bool requires_json = true;
  std::set<int> declines{};
  std::string token{};  ///< which no error may repeat
};

/// Marks a success whose text could be taken for another kind of answer.
inline constexpr std::string_view success_word = "success";

/// Returns the answer as it is recorded. Throws Unknown if the provider may have applied the request, and another Error
/// if it has not.
[[nodiscard]] std::string recorded_answer(const Exchange& exchange, const Expectation& expected);

/// The rest of a recorded answer that begins with this word.
[[nodiscard]] std::optional<std::string_view> after_word(std::string_view word, std::string_view recorded);

/// Null for a blank body, and empty if it is not JSON.
[[nodiscard]] std::optional<nlohmann::json> parse_body(std::string_view body);

/// " (card_declined)" if the body has a short machine-readable code, and otherwise an empty text. The rest of a body
/// may be personal data.
[[nodiscard]] std::string code_in(std::string_view body, const std::string& token);

}  // namespace quadrille::provider
