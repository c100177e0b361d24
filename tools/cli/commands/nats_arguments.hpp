#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "runtime/config/common_options.hpp"

#include <CLI/CLI.hpp>

#include <string>
#include <vector>

namespace quadrille::tool {

/// Where options of a command put a server and the login there.
[[nodiscard]] runtime::NatsFlags flags_of(jetstream::JetStreamSettings& settings);

/// Where NATS is and who asks there, as commands that ask running participants take it.
struct NatsArguments {
  jetstream::JetStreamSettings given{.url = "nats://127.0.0.1:4222"};
  std::string as;
  std::vector<const CLI::Option*> url_options;  ///< several commands may share these arguments

  /// The option of the URL, for what excludes it.
  CLI::Option* add_to(CLI::App& command);
  /// If no URL is given, it is that of the project's running `quadrille dev`, or else the default.
  [[nodiscard]] jetstream::JetStreamSettings settings() const;
};

}  // namespace quadrille::tool
