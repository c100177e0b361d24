#pragma once

#include "local_servers/embedded/child_process.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <string>

namespace quadrille::dev {

/// A running program that stands in for an HTTP provider. It ends with this object. Not thread-safe.
class LocalProvider {
 public:
  /// Starts `program` in `folder`, where it may keep its data, and waits until it listens on the loopback port in its
  /// variable PORT. Throws std::runtime_error with the end of its log if it exits or does not listen in time.
  /// It also gets `variables`, and WEBHOOK_KEY_FILE.
  LocalProvider(const std::filesystem::path& program, const std::filesystem::path& folder, int port,
                std::map<std::string, std::string> variables);

  [[nodiscard]] const std::string& url() const { return url_; }
  [[nodiscard]] const std::filesystem::path& log() const { return log_; }
  /// Holds a random key with which it can sign webhooks. The key survives a restart.
  [[nodiscard]] const std::filesystem::path& webhook_key_file() const { return webhook_key_file_; }
  /// Its exit code, if it has ended.
  [[nodiscard]] std::optional<int> ended();

 private:
  std::string url_;
  std::filesystem::path log_;
  std::filesystem::path webhook_key_file_;
  embedded::ChildProcess process_;
};

}  // namespace quadrille::dev
