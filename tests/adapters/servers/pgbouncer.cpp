#include "adapters/servers/pgbouncer.hpp"

#include "adapters/servers/helpers.hpp"
#include "postgres/conninfo.hpp"

#include <fstream>
#include <pwd.h>
#include <unistd.h>

namespace quadrille::servers {

PgBouncer::PgBouncer(int port, const std::vector<std::string>& urls, const std::string& settings) {
  if (embedded::find_program("pgbouncer").empty())
    throw std::runtime_error("PgBouncer is not installed; apt-get install pgbouncer");
  const auto users = folder_.path() / "users.txt";
  const auto config = folder_.path() / "pgbouncer.ini";
  for (const auto& url : urls) {
    const auto login = postgres::keywords_of(url);
    std::ofstream(users, std::ios::app) << '"' << login.at("user") << "\" \"" << login.at("password") << "\"\n";
  }
  std::ofstream(config) << "[databases]\n* = host=127.0.0.1 port=" << postgres::keywords_of(urls.at(0)).at("port")
                        << "\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = " << port
                        << "\nunix_socket_dir =\nauth_file = users.txt\n"
                        << settings << "\n";
  embedded::Command command{
      .arguments = {"pgbouncer", "pgbouncer.ini"}, .output = folder_.path() / "log", .directory = folder_.path()};
  if (geteuid() == 0) {  // PgBouncer refuses to run as root
    command.user = "nobody";
    const auto* user = getpwnam("nobody");
    for (const auto& path : {folder_.path(), users, config})
      if (user == nullptr || chown(path.c_str(), user->pw_uid, user->pw_gid) != 0)
        throw std::runtime_error("cannot give " + path.string() + " to user nobody");
  }
  auto& process = process_.emplace(command);
  if (!eventually([&] { return !process.running() || embedded::accepts_connections(port); }) || !process.running())
    throw std::runtime_error("PgBouncer did not start:\n" + embedded::tail(command.output));
}

}  // namespace quadrille::servers
