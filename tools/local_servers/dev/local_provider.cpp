#include "local_servers/dev/local_provider.hpp"

#include "core/uuid.hpp"
#include "local_servers/embedded/private_file.hpp"
#include "local_servers/embedded/probe.hpp"

#include <chrono>
#include <stdexcept>

namespace quadrille::dev {
namespace {

embedded::ChildProcess start_in_folder(embedded::Command command, int port, const std::filesystem::path& key_file) {
  std::filesystem::create_directories(command.directory);
  if (!std::filesystem::exists(key_file)) embedded::write_private(key_file, new_uuid());
  command.environment["PORT"] = std::to_string(port);
  command.environment["WEBHOOK_KEY_FILE"] = key_file.string();
  return embedded::ChildProcess(command);
}

}  // namespace

LocalProvider::LocalProvider(const std::filesystem::path& program, const std::filesystem::path& folder, int port,
                             std::map<std::string, std::string> variables)
    : url_("http://127.0.0.1:" + std::to_string(port)),
      log_(folder.string() + ".log"),
      webhook_key_file_(folder.string() + ".webhook-key"),
      process_(start_in_folder(
          {.arguments = {program.string()}, .environment = std::move(variables), .output = log_, .directory = folder},
          port, webhook_key_file_)) {
  constexpr std::chrono::seconds patience{30};
  const auto has_started = [&] { return !process_.running() || embedded::accepts_connections(port); };
  if (!embedded::await(has_started, patience) || !process_.running())
    throw std::runtime_error("the provider " + program.string() +
                             " does not listen; it must bind 127.0.0.1:$PORT with SO_REUSEADDR. The end of " +
                             log_.string() + ":\n" + embedded::tail(log_));
}

std::optional<int> LocalProvider::ended() { return process_.wait(std::chrono::milliseconds(0)); }

}  // namespace quadrille::dev
