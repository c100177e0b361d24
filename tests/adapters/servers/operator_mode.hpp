#pragma once

#include <string>

namespace quadrille::servers {

/// A new NATS operator with one JetStream account and one user.
struct OperatorMode {
  std::string server_config;
  std::string user_key;
  std::string user_seed;
  std::string credentials;  ///< content of a credentials file, with CR LF line endings
};

[[nodiscard]] OperatorMode make_operator_mode();

}  // namespace quadrille::servers
