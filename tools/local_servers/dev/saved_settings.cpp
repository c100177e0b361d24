#include "local_servers/dev/saved_settings.hpp"

#include "core/uuid.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "local_servers/embedded/private_file.hpp"
#include "local_servers/embedded/reserve_port.hpp"

#include <cerrno>
#include <fcntl.h>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string_view>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>

namespace quadrille::dev {
namespace {

void save(const std::filesystem::path& file, const std::string& value) {
  std::filesystem::create_directories(file.parent_path());
  embedded::write_private(file, value);
}

bool is_locked(const std::filesystem::path& folder) {
  const int descriptor = open((folder / "lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const bool is_held = flock(descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  close(descriptor);
  return is_held;
}

}  // namespace

void lock_folder(const std::filesystem::path& folder) {
  const int descriptor = open((folder / "lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (descriptor >= 0 && flock(descriptor, LOCK_EX | LOCK_NB) == 0) return;
  if (errno != EWOULDBLOCK) throw std::system_error(errno, std::generic_category(), "cannot lock " + folder.string());
  throw std::runtime_error("another `quadrille dev` uses " + folder.string() + "; stop it or choose another --folder");
}

std::string running_nats_url(const std::filesystem::path& folder) {
  int port = 0;
  if (!is_locked(folder) || !(std::ifstream(folder / "ports" / "nats-1") >> port)) return {};
  return "nats://127.0.0.1:" + std::to_string(port);
}

std::string running_tracker_url(const std::filesystem::path& folder) {
  if (!is_locked(folder)) return {};
  // The tracker's saved port outlasts a run with --no-tracker, so only `env` shows whether one was started.
  constexpr std::string_view start = "export QUADRILLE_TRACKER='";
  std::ifstream exports(folder / "env");
  for (std::string line; std::getline(exports, line);)
    if (line.starts_with(start) && line.size() > start.size())
      return line.substr(start.size(), line.size() - start.size() - 1);
  return {};
}

int saved_port(const std::filesystem::path& folder, const std::string& name) {
  const auto file = folder / "ports" / name;
  int port = 0;
  if (std::ifstream input(file); input) {
    if (!(input >> port) || !(input >> std::ws).eof() || port < 1 || port > 65535)
      throw std::runtime_error(file.string() + " must hold a port from 1 to 65535; correct or delete the file");
    if (embedded::reserve_port(port)) return port;
    std::cerr << "warning: port " << port << " is unavailable, so " << name << " gets a new one; load "
              << (folder / "env").string() << " again\n";
  }
  port = embedded::free_port();
  save(file, std::to_string(port));
  return port;
}

std::string saved_password(const std::filesystem::path& folder, const std::string& name) {
  const auto file = folder / "passwords" / name;
  std::string password;
  if (std::ifstream(file) >> password) return password;
  password = new_uuid();
  save(file, password);
  return password;
}

}  // namespace quadrille::dev
