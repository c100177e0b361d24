#pragma once

#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/eventually.hpp"
#include "support/program.hpp"

#include <pqxx/pqxx>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace quadrille {

inline void require(const std::string& what, const std::function<bool()>& condition) {
  if (!eventually(condition)) throw std::runtime_error("waited in vain until " + what);
}

/// Real servers, and two instances of each participant, which begin with the programs of the released tree.
class Rollout {
 public:
  struct Releases {
    std::filesystem::path old_programs;
    std::filesystem::path old_migrations;
    std::filesystem::path new_migrations;
  };
  using Services = std::function<std::vector<dev::ServiceSpec>(const std::filesystem::path&)>;

  /// `services` gets the folder in which the programs are looked up.
  Rollout(const Services& services, Releases releases)
      : releases_(std::move(releases)),
        system_({.folder = folder_.path() / "system",
                 .services = services(folder_.path()),
                 .migrations = releases_.old_migrations}) {}

  [[nodiscard]] dev::System& system() { return system_; }

  /// Runs a statement as the owner of a participant's database, and returns its first column.
  std::vector<std::string> column(const std::string& participant, const std::string& statement) {
    pqxx::connection connection(system_.owner_url(participant));
    std::vector<std::string> values;
    for (const auto& row : pqxx::nontransaction(connection).exec(statement)) values.emplace_back(row[0].c_str());
    return values;
  }

  void start_old_instances() {
    for (const auto& service : system_.services()) start_instances(service.participant, releases_.old_programs);
  }

  void deploy(const std::filesystem::path& contracts) {
    operate({"deploy", contracts, "--nats-url", system_.nats().url()});
  }

  /// Stops the participant's instances with `signal`, migrates its database, and starts the programs of this tree.
  /// Throws if `migrate` runs beside an old instance, or if an old instance starts after it.
  void upgrade(const std::string& participant, int signal = SIGTERM) {
    if (const auto early = migrate(participant); early.output.find("still run") == std::string::npos)
      throw std::runtime_error("migrate has not refused beside the old instances of " + participant + ":\n" +
                               early.output);
    for (const int instance : instances) system_.process(participant, instance).signal(signal);
    for (const int instance : instances)
      if (await_exit(participant, instance) != (signal == SIGTERM ? 0 : 128 + signal))
        throw std::runtime_error("an old instance of " + participant + " did not end as expected");
    if (signal == SIGKILL)
      require("the leases of " + participant + " have expired", [&] {
        return column(participant, "SELECT name FROM quadrille.leases WHERE expires_at > now()").empty();
      });
    if (const auto answer = migrate(participant); answer.exit_code != 0) throw std::runtime_error(answer.output);
    require_old_program_to_stop(participant);
    start_instances(participant, binaries());
  }

  /// Runs the tool of this tree, and throws if it fails.
  static void operate(std::vector<std::string> arguments) {
    if (const auto answer = tool(std::move(arguments)); answer.exit_code != 0) throw std::runtime_error(answer.output);
  }

 private:
  static constexpr std::array instances{0, 1};

  Answer migrate(const std::string& participant) {
    return tool({"migrate", "--participant", participant, "--migrations", releases_.new_migrations, "--database-url",
                 system_.owner_url(participant)});
  }

  std::optional<int> await_exit(const std::string& participant, int instance) {
    return system_.process(participant, instance).wait(std::chrono::seconds(60));
  }

  /// Several participants may have one program, so each start chooses its release again.
  void choose_programs(const std::string& participant, const std::filesystem::path& programs) {
    const auto& link = std::ranges::find(system_.services(), participant, &dev::ServiceSpec::participant)->program;
    std::filesystem::remove(link);
    std::filesystem::create_symlink(std::filesystem::absolute(programs / link.filename()), link);
  }

  void start_instances(const std::string& participant, const std::filesystem::path& programs) {
    choose_programs(participant, programs);
    for (const int instance : instances) {
      system_.start(participant, instance);
      system_.await_ready(participant, instance);
    }
  }

  void require_old_program_to_stop(const std::string& participant) {
    const auto* events = "SELECT count(*) FROM quadrille.events";
    const auto before = column(participant, events);
    choose_programs(participant, releases_.old_programs);
    system_.start(participant);
    const bool has_failed = await_exit(participant, 0).value_or(0) != 0;
    const auto log = embedded::tail(system_.log(participant));
    if (!has_failed || log.find("built with an earlier release") == std::string::npos)
      throw std::runtime_error("the old program of " + participant + " is not stopped by the new schema:\n" + log);
    if (column(participant, events) != before)
      throw std::runtime_error("the old program of " + participant + " has recorded events on the new schema");
  }

  const Releases releases_;
  const embedded::TemporaryFolder folder_;
  dev::System system_;
};

/// The card example of the tree `old`, and of this one. Copies the old migrations into the empty `folder`.
inline Rollout::Releases card_releases(const std::filesystem::path& old, const std::filesystem::path& folder) {
  std::filesystem::copy(old / "services/card/migrations", folder, std::filesystem::copy_options::recursive);
  std::filesystem::copy(old / "migrations/framework", folder / "framework");
  return {old / "build/dev/bin", folder, root() / "migrations/card"};
}

}  // namespace quadrille
