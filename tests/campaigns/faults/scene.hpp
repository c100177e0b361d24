#pragma once

#include "core/clock.hpp"
#include "local_servers/dev/system.hpp"
#include "support/places.hpp"
#include "support/small_disk.hpp"
#include "support/tcp_link.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::chaos {

inline constexpr std::array<const char*, 5> participants{"order", "payment", "inventory", "shipping", "bookkeeper"};
inline constexpr int instances = 2;

/// The shop and its bookkeeper, two instances of every participant, and all by which something in it can go wrong.
class Scene {
 public:
  struct Options {
    std::filesystem::path folder;
    std::size_t nats_servers = 1;
    bool log_tailing = false;
  };
  explicit Scene(const Options& options);

  [[nodiscard]] dev::System& system() { return *system_; }
  /// Of a participant: its way to NATS, or the first server of a cluster, and to PostgreSQL.
  [[nodiscard]] support::TcpLink& to_nats(const std::string& participant) { return *to_nats_.at(participant); }
  [[nodiscard]] support::TcpLink& to_postgres(const std::string& participant) { return *to_postgres_.at(participant); }
  /// What PostgreSQL and NATS write to; nothing where we may not mount.
  [[nodiscard]] const std::optional<support::SmallDisk>& postgres_disk() const { return postgres_disk_; }
  [[nodiscard]] const std::optional<support::SmallDisk>& nats_disk() const { return nats_disk_; }
  [[nodiscard]] std::filesystem::path postgres_folder() const { return folder_ / "postgres"; }
  /// Sets the clock of a participant's machine, by that much against the true time.
  void set_clock(const std::string& participant, std::chrono::seconds ahead) const;

  // Thread-safe:
  /// Again, after it has died.
  void start(const std::string& participant, int instance);
  /// Of a participant's database, as superuser, on the server that it is on now.
  [[nodiscard]] std::string database(const std::string& participant);
  /// Another PostgreSQL takes over: every way leads to it.
  void fail_over_to(std::unique_ptr<embedded::PostgresServer> other);

  void start_all();

 private:
  [[nodiscard]] std::filesystem::path clock_file(const std::string& participant) const;
  [[nodiscard]] std::vector<dev::ServiceSpec> services() const;

  std::filesystem::path folder_;
  std::optional<support::SmallDisk> postgres_disk_;
  std::optional<support::SmallDisk> nats_disk_;
  std::map<std::string, std::unique_ptr<support::TcpLink>> to_nats_;
  std::map<std::string, std::unique_ptr<support::TcpLink>> to_postgres_;
  std::mutex starting_;
  std::optional<dev::System> system_;
};

}  // namespace quadrille::chaos
