#pragma once

#include "local_servers/embedded/child_process.hpp"

#include <optional>
#include <string>
#include <vector>

namespace quadrille::servers {

/// The installed PgBouncer, with default settings except for `settings`.
class PgBouncer {
 public:
  /// Accepts the logins of `urls`, which all lead to one server.
  PgBouncer(int port, const std::vector<std::string>& urls, const std::string& settings);

 private:
  embedded::TemporaryFolder folder_;
  std::optional<embedded::ChildProcess> process_;
};

}  // namespace quadrille::servers
