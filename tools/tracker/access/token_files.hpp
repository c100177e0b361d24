#pragma once

#include "core/reloaded.hpp"
#include "tracker/access/access.hpp"

#include <atomic>

namespace quadrille::tracker {

/// Follows the files that grant access, each by itself. A file that becomes empty or invalid grants nothing, so that
/// no revoked token stays valid. One that cannot be opened keeps its content, because it may be removed after the
/// start. Thread-safe.
class TokenFiles {
 public:
  struct Settings {
    std::string acting;
    std::string reading;
    std::string operators;
    std::string proxy_user_header;
    std::function<void(const std::string&)> warn;
  };

  /// Throws if a file is unusable, or if two files share a token.
  explicit TokenFiles(Settings settings);

  [[nodiscard]] std::shared_ptr<const Tokens> get() const;

 private:
  [[nodiscard]] Tokens checked() const;

  const Settings settings_;
  const Reloaded<std::string> acting_;
  const Reloaded<std::string> reading_;
  const Reloaded<std::vector<OperatorEntry>> operators_;
  mutable std::atomic<bool> has_warned_{false};
};

}  // namespace quadrille::tracker
