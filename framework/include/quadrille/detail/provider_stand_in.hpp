#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// @cond
/// Joins Provider and testing::FakeProvider, whose libraries do not link each other. Programs do not use it.
namespace quadrille::detail {

/// A success is recorded as its body. Any other answer begins with one of these words, and a space precedes its body.
inline constexpr std::string_view declined_word = "declined";
inline constexpr std::string_view missing_word = "missing";
inline constexpr std::string_view lost_word = "lost-answer";
/// A line of this word and a JSON object precedes an answer whose headers are recorded.
inline constexpr std::string_view headers_word = "response-headers";

/// The rest of a recorded answer that begins with this word.
[[nodiscard]] inline std::optional<std::string_view> after_word(std::string_view word, std::string_view recorded) {
  if (!recorded.starts_with(word)) return std::nullopt;
  if (recorded.size() == word.size()) return std::string_view();
  if (std::string_view(" \t\n\v\f\r").find(recorded[word.size()]) == std::string_view::npos) return std::nullopt;
  return recorded.substr(word.size() + 1);
}

[[nodiscard]] inline std::string_view without_headers(std::string_view recorded) {
  return after_word(headers_word, recorded) ? recorded.substr(recorded.find('\n') + 1) : recorded;
}

struct ProviderReply {
  int status = 200;
  std::string body{};
  std::map<std::string, std::string> headers{};
};

struct ProviderRequest {
  std::string method;
  std::string pattern;              ///< of the path
  std::vector<std::string> values;  ///< of the pattern's placeholders
  std::string target;               ///< the encoded path and query
  std::string members;              ///< the body, form or query as JSON
  std::string text;                 ///< identifies the call
  /// Treats a reply as the client treats one from the network: returns the answer as it is recorded, or throws.
  std::function<std::string(const ProviderReply&)> receive;
  bool has_key = true;  ///< the client sends its idempotency key
};

/// Answers in place of the network while it lives: for the providers that it serves, and for all others on the thread
/// that has made it. The newest one is asked.
class ProviderStandIn {
 public:
  /// Returns the answer as it is recorded. The key of a read is empty.
  using Answer = std::function<std::string(const std::string& key, const ProviderRequest&)>;
  explicit ProviderStandIn(Answer answer);
  ~ProviderStandIn();
  ProviderStandIn(const ProviderStandIn&) = delete;
  ProviderStandIn& operator=(const ProviderStandIn&) = delete;

  void serve(const void* provider);
  /// Empty if there is none.
  [[nodiscard]] static Answer serving(const void* provider);
  [[nodiscard]] static Answer of_this_thread();
};

}  // namespace quadrille::detail
/// @endcond
