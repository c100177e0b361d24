#pragma once

#include "local_servers/embedded/child_process.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quadrille::support {

/// Debian's Prometheus with the rules of compose/, in a hurry: what has to last for minutes there lasts a second here.
class Prometheus {
 public:
  /// `targets`: host:port of /metrics, of services and the tracker. Throws std::runtime_error where there is no
  /// Prometheus.
  Prometheus(const std::filesystem::path& folder, const std::vector<std::string>& targets);

  /// Alerts that fire now, each with whom it is about: "StepStuck{payment}".
  [[nodiscard]] std::set<std::string> firing() const;
  /// Waits until this one does; false after a minute.
  [[nodiscard]] bool await_firing(const std::string& alert) const;
  /// Waits until none does.
  [[nodiscard]] bool await_silence() const;

 private:
  int port_;
  std::optional<embedded::ChildProcess> process_;
};

}  // namespace quadrille::support
