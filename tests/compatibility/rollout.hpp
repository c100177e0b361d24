#pragma once

#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/program.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace quadrille {

/// Real servers, and instances that each run the programs of an earlier release or of this tree.
class Rollout {
 public:
  /// `services` gets the folder in which the programs are looked up. The databases start with `old_migrations`.
  Rollout(const std::function<std::vector<dev::ServiceSpec>(const std::filesystem::path&)>& services,
          const std::filesystem::path& old_migrations)
      : system_(
            {.folder = folder_.path() / "system", .services = services(folder_.path()), .migrations = old_migrations}) {
  }

  [[nodiscard]] dev::System& system() { return system_; }

  /// Runs `quadrille migrate` and `quadrille deploy` of this tree.
  void prepare(const std::filesystem::path& migrations, const std::filesystem::path& contracts) {
    for (const auto& service : system_.services())
      operate({"migrate", "--participant", service.participant, "--migrations", migrations, "--database-url",
               system_.owner_url(service.participant)});
    operate({"deploy", contracts, "--nats-url", system_.nats().url()});
  }

  void start(const dev::ServiceSpec& service, int instance, const std::filesystem::path& programs) {
    std::filesystem::remove(service.program);
    std::filesystem::create_symlink(std::filesystem::absolute(programs / service.program.filename()), service.program);
    system_.start(service.participant, instance);
    system_.await_ready(service.participant, instance);
  }
  void start(int instance, const std::filesystem::path& programs) {
    for (const auto& service : system_.services()) start(service, instance, programs);
  }

  /// Stops an instance with SIGTERM unless it has ended, and starts it from these programs.
  void replace(int instance, const std::filesystem::path& programs) {
    for (const auto& service : system_.services()) {
      system_.process(service.participant, instance).stop(std::chrono::seconds(60));
      start(service, instance, programs);
    }
  }

 private:
  static void operate(std::vector<std::string> arguments) {
    if (const auto answer = tool(std::move(arguments)); answer.exit_code != 0) throw std::runtime_error(answer.output);
  }

  const embedded::TemporaryFolder folder_;
  dev::System system_;
};

}  // namespace quadrille
