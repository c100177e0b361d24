#pragma once

#include "provider/request.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille::provider {

using detail::after_word;

/// How the response to one request is judged.
struct Expectation {
  std::string provider;
  const ProviderOptions& options;
  const Request& request;
  std::set<int> declines{};
  bool is_resend = false;              ///< an earlier sending may have been applied, or may still run
  std::vector<std::string> secrets{};  ///< which no answer and no error may repeat; empty if none was sent

  [[nodiscard]] bool is_read() const { return request.is_read; }
};

/// Marks a success whose text could be taken for another kind of answer.
inline constexpr std::string_view success_word = "success";
inline constexpr std::string_view unknown_word = "unknown";

/// One exchange, judged. It refers to the expectation.
class Outcome {
 public:
  Outcome(Exchange exchange, const Expectation& expected);

  /// The answer as it is recorded. Throws Unknown if the provider may have applied the request, and another Error if it
  /// has not.
  [[nodiscard]] std::string answer() const;
  /// It may be that the provider serves no request at all.
  [[nodiscard]] bool suggests_outage() const;
  /// Why a resend would end the same way, as a clause. Empty if one may help.
  [[nodiscard]] std::string why_final() const;
  /// The kind of answer() or of its exception, in words. Stored in step records: never rename one.
  [[nodiscard]] std::string meaning() const;
  /// For the step record, without secrets. Empty unless a complete response has arrived.
  [[nodiscard]] std::optional<detail::CallResponse> response() const;
  [[nodiscard]] int status() const { return exchange_.status; }
  /// Without the secrets.
  [[nodiscard]] const std::string& body() const { return exchange_.body; }

 private:
  [[nodiscard]] ProviderVerdict ask_judge() const;
  [[nodiscard]] std::string retry_advice() const;
  [[nodiscard]] std::string result() const;
  [[nodiscard]] std::string success() const;
  [[nodiscard]] std::string recorded(std::string_view word) const;
  [[noreturn]] void throw_unknown(const std::string& cause) const;
  [[noreturn]] void throw_by_status() const;

  Exchange exchange_;
  const Expectation& expected_;
  ProviderVerdict verdict_ = ProviderVerdict::by_status;
  bool has_judge_failed_ = false;
};

/// Null for a blank body, and empty if it is not JSON.
[[nodiscard]] std::optional<nlohmann::json> parse_body(std::string_view body);

/// " (card_declined)" if the body has a short machine-readable code, and otherwise an empty text. The rest of a body
/// may be personal data.
[[nodiscard]] std::string code_in(std::string_view body, std::span<const std::string> secrets = {});

}  // namespace quadrille::provider
