#pragma once

#include <filesystem>
#include <string>

/// Ports and passwords that `quadrille dev` keeps in its data folder, so that its URLs survive a restart.
namespace quadrille::dev {

/// Locks the folder until the process exits. Throws std::runtime_error if another process uses it.
void lock_folder(const std::filesystem::path& folder);

/// The port in `folder`/ports/`name`. Saves a new one on first use, and with a warning if the port is in use.
/// Throws std::runtime_error if the file holds no port number.
[[nodiscard]] int saved_port(const std::filesystem::path& folder, const std::string& name);

/// The password in `folder`/passwords/`name`, created on first use.
[[nodiscard]] std::string saved_password(const std::filesystem::path& folder, const std::string& name);

/// Empty unless a process holds the lock of the folder.
[[nodiscard]] std::string running_nats_url(const std::filesystem::path& folder);
/// The same for the tracker. It is also empty if that process has started no tracker.
[[nodiscard]] std::string running_tracker_url(const std::filesystem::path& folder);

}  // namespace quadrille::dev
