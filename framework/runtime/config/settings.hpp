#pragma once

#include "core/pooling.hpp"
#include "runtime/common/step_limits.hpp"
#include "telemetry/log.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>

namespace quadrille::runtime {

/// Where the relay learns what to publish; framework/docs/operate/deploy.md.
enum class RelayKind { polling, log_tailing };

/// Everything a deployment decides, with its defaults. From the command line, the environment (QUADRILLE_NATS_URL for
/// nats_url, and so on) or a file (--config, TOML or INI), in that order of weight.
struct Settings {
  std::string nats_url = "nats://127.0.0.1:4222";
  std::uint32_t replicas = 1;    ///< of the streams, on a cluster of NATS servers
  std::string nats_credentials;  ///< file
  std::string nats_nkey;         ///< public key
  std::string nats_nkey_seed;    ///< file
  std::string tls_ca;            ///< file, for NATS; PostgreSQL's is in its URL (sslrootcert)
  std::string tls_certificate;   ///< file
  std::string tls_key;           ///< file
  std::string nats_user;
  std::string nats_password_file;
  std::string nats_domain;
  std::string nats_inbox_prefix;
  std::string database_url;
  Pooling database_pooling = Pooling::detect;
  int database_connections = 8;
  RelayKind relay = RelayKind::polling;
  std::string http;             ///< host:port; empty: no edge
  std::uint32_t http_rate = 0;  ///< requests a second that one address may make; 0: as many as it likes
  std::string http_caller;      ///< header that names who asks; empty: everybody is one caller
  std::string metrics_listen;   ///< host:port; empty: beside the edge, or a free port of loopback where there is none
  std::string instance;
  std::string otlp_endpoint;
  std::string otlp_headers_file;
  std::chrono::milliseconds step_record_retention = std::chrono::days(7);
  telemetry::Level log_level = telemetry::Level::info;
  telemetry::Format log_format = telemetry::Format::text;
  std::chrono::milliseconds start_timeout{30'000};
  std::chrono::milliseconds stop_delay{0};
  std::chrono::milliseconds stop_timeout{20'000};
  std::chrono::milliseconds lease_time{5000};
  std::uint32_t batch = 100;
  std::uint32_t max_attempts = 12;
  std::uint32_t max_hops = 64;
  std::chrono::milliseconds first_retry{200};
  std::map<std::string, std::chrono::milliseconds> timeouts;  ///< of timer steps, by step name
  StepLimits step_limits;
  std::string http_dev_caller{};  ///< who asks during development, if a request does not say
  /// The URLs as the settings file has them now. Empty if they have another source.
  std::function<std::string()> current_nats_url{};
  std::function<std::string()> current_database_url{};
};

/// Who reads the settings that a service has declared itself (quadrille/setting.hpp).
struct SettingsScope {
  enum class Purpose : std::uint8_t {
    run,       ///< all declarations of the process belong to the participant
    embedded,  ///< the process may have other participants
    replay,    ///< none is required
  };
  Purpose purpose = Purpose::run;
  std::span<const std::byte> participant{};  ///< the object of an embedded one, which contains its members
  /// Whether an unknown name is a setting of another participant of the program.
  std::function<bool(const std::string& name)> is_foreign{};
};

/// Reads the settings of `participant`. An exit code instead when the process is to end: 0 after --help, 2 after an
/// error it has printed.
struct ParsedSettings {
  Settings settings;
  std::optional<int> exit_code;
};
[[nodiscard]] ParsedSettings parse_settings(int argc, char** argv, const std::string& participant,
                                            const SettingsScope& scope = {});

/// One line a setting, without secrets.
[[nodiscard]] std::string printable(const Settings& settings);

}  // namespace quadrille::runtime
