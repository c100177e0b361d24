#pragma once

#include "local_servers/dev/system.hpp"
#include "support/program.hpp"

#include <pqxx/pqxx>

/// Backups of a local system's servers, and the command that repairs it after one was restored.
namespace quadrille::support {

inline std::filesystem::path nats_data(dev::System& system) { return system.nats().log().parent_path() / "jetstream"; }

/// A stream's messages, without its consumers.
inline std::filesystem::path stream_files(dev::System& system, const std::string& stream = "EVT",
                                          const std::string& account = "$G") {
  return nats_data(system) / "jetstream" / account / "streams" / stream / "msgs";
}

/// Stops NATS while it replaces one folder with a copy of another.
inline void copy_nats_folder(dev::System& system, const std::filesystem::path& from, const std::filesystem::path& to) {
  system.nats().stop();
  std::filesystem::remove_all(to);
  std::filesystem::copy(from, to);
  system.nats().start();
}

inline void lose_nats_disk(dev::System& system) {
  system.nats().kill();
  std::filesystem::remove_all(nats_data(system));
  system.nats().start();
}

/// Replaces one database with a copy of another, and disconnects the clients of both.
inline void copy_database(dev::System& system, const std::string& from, const std::string& to) {
  pqxx::connection connection(system.owner_url("postgres"));
  pqxx::nontransaction work(connection);
  const auto source = work.quote_name(from);
  work.exec("SET client_min_messages = error");
  work.exec("DROP DATABASE IF EXISTS " + work.quote_name(to) + " WITH (FORCE)");
  work.exec("ALTER DATABASE " + source + " ALLOW_CONNECTIONS false");
  work.exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = " + work.quote(from));
  work.exec("CREATE DATABASE " + work.quote_name(to) + " TEMPLATE " + source);
  work.exec("ALTER DATABASE " + source + " ALLOW_CONNECTIONS true");
}

inline Answer recover(dev::System& system, const std::string& contracts, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"recover", contracts, "--nats-url", system.nats_url("deployer")});
  for (const auto& service : system.services())
    if (!service.owns_schema)
      arguments.insert(arguments.end(), {"--database-url", system.owner_url(service.participant)});
  return tool(std::move(arguments));
}

}  // namespace quadrille::support
