#pragma once

#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/eventually.hpp"
#include "support/program.hpp"

#include <pqxx/pqxx>

#include <chrono>
#include <filesystem>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace quadrille {

inline void require(const std::string& what, const std::function<bool()>& condition) {
  if (!eventually(condition)) throw std::runtime_error("waited in vain until " + what);
}

/// Copies the migrations of the card example and of the framework from `tree` into `folder`, and returns that.
inline std::filesystem::path collect_card_migrations(const std::filesystem::path& tree,
                                                     const std::filesystem::path& folder) {
  std::filesystem::copy(tree / "services/card/migrations", folder, std::filesystem::copy_options::recursive);
  std::filesystem::copy(tree / "migrations/framework", folder / "framework");
  return folder;
}

/// Real servers, and instances that each run the programs of an earlier release or of this tree.
class Rollout {
 public:
  /// `services` gets the folder in which the programs are looked up. The databases start with `old_migrations`.
  Rollout(const std::function<std::vector<dev::ServiceSpec>(const std::filesystem::path&)>& services,
          const std::filesystem::path& old_migrations, const std::string& nats_config = "")
      : system_({.folder = folder_.path() / "system",
                 .services = services(folder_.path()),
                 .migrations = old_migrations,
                 .nats_config = nats_config}) {}

  [[nodiscard]] dev::System& system() { return system_; }

  /// Runs a statement as the owner of a participant's database, and returns its first column.
  std::vector<std::string> column(const std::string& participant, const std::string& statement) {
    pqxx::connection connection(system_.owner_url(participant));
    std::vector<std::string> values;
    for (const auto& row : pqxx::nontransaction(connection).exec(statement)) values.emplace_back(row[0].c_str());
    return values;
  }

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

  /// Runs the tool of this tree, and throws if it fails.
  static void operate(std::vector<std::string> arguments) {
    if (const auto answer = tool(std::move(arguments)); answer.exit_code != 0) throw std::runtime_error(answer.output);
  }

 private:
  const embedded::TemporaryFolder folder_;
  dev::System system_;
};

}  // namespace quadrille
