#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

/// @cond
/// Joins Provider and testing::FakeProvider, whose libraries do not link each other. Programs do not use it.
namespace quadrille::detail {

/// A success is recorded as its body. Any other answer begins with one of these words, and a space precedes its body.
inline constexpr std::string_view declined_word = "declined";
inline constexpr std::string_view missing_word = "missing";

struct ProviderRequest {
  std::string method;
  std::string pattern;              ///< of the path
  std::vector<std::string> values;  ///< of the pattern's placeholders
  std::string target;               ///< the encoded path and query
  std::string members;              ///< the body, form or query as JSON
  std::string text;                 ///< identifies the call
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
