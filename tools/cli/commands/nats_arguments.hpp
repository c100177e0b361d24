#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "runtime/config/common_options.hpp"

#include <CLI/CLI.hpp>

#include <string>

namespace quadrille::tool {

/// Where options of a command put a server and the login there.
[[nodiscard]] runtime::NatsFlags flags_of(jetstream::JetStreamSettings& settings);

/// Where NATS is and who asks there, as commands that ask running participants take it.
struct NatsArguments {
  jetstream::JetStreamSettings given{.url = "nats://127.0.0.1:4222"};
  std::string as;

  /// The option of the URL, for what excludes it.
  CLI::Option* add_to(CLI::App& command);
  [[nodiscard]] jetstream::JetStreamSettings settings() const;
};

}  // namespace quadrille::tool
