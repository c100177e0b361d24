#pragma once

#include "core/pooling.hpp"
#include "telemetry/log.hpp"

#include <CLI/CLI.hpp>

#include <chrono>
#include <map>
#include <string>

/// Settings that every program of ours has, under the same flags and variables.
namespace quadrille::runtime {

/// Where the flags put what they are given.
struct NatsFlags {
  std::string& url;
  std::string& credentials;
  std::string& nkey;
  std::string& nkey_seed;
  std::string& tls_ca;
  std::string& tls_certificate;
  std::string& tls_key;
  std::string& user;
  std::string& password_file;
  std::string& domain;
  std::string& inbox_prefix;
};

/// The option of the URL, for what excludes it.
CLI::Option* add_nats_options(CLI::App& app, const NatsFlags& flags);

/// Those without the URL. Of a further server, such as `target`, they are called --target-credentials, --target-tls-ca
/// and so on; what the environment says goes for it too.
void add_nats_login(CLI::App& app, const NatsFlags& flags, const std::string& server = "");

/// An option of a fixed list of words.
template <class Value>
CLI::Option* add_choice(CLI::App& app, const std::string& flag, Value& target,
                        const std::map<std::string, Value>& words, const std::string& help) {
  std::string usual;
  for (const auto& [word, value] : words)
    if (value == target) usual = word;
  return app
      .add_option_function<std::string>(
          flag, [&target, words](const std::string& word) { target = words.at(word); }, help)
      ->check(CLI::IsMember(words).description(""))
      ->default_str(usual);
}

/// Has the called commands complain of values in the environment that their options refuse, as they do of flags. CLI11
/// from 2.4 on passes over such a value without a word, and goes on as if there were none. Throws CLI::ParseError.
void check_environment(CLI::App& app);

/// Adds --database-pooling.
void add_pooling_option(CLI::App& app, Pooling& mode);

/// Adds --stop-delay.
void add_stop_delay(CLI::App& app, std::chrono::milliseconds& delay);

void add_log_options(CLI::App& app, telemetry::Level& level, telemetry::Format& format);

}  // namespace quadrille::runtime
