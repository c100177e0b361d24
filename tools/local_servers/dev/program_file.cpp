#include "local_servers/dev/program_file.hpp"

#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace quadrille::dev {
namespace {

/// Linux refuses a read lease on a file that has a writer. Closing the file ends the lease.
bool has_writer(int file) {
  fcntl(file, F_SETSIG, SIGURG);  // a writer that arrives during the lease would otherwise end us with SIGIO
  return fcntl(file, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
}

}  // namespace

std::optional<ProgramVersion> finished_version(const std::filesystem::path& program) {
  const int file = open(program.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  struct stat status{};
  const bool is_finished = !has_writer(file) && fstat(file, &status) == 0 && access(program.c_str(), X_OK) == 0;
  close(file);
  if (!is_finished) return std::nullopt;
  constexpr std::int64_t ns_per_second = 1'000'000'000;
  return ProgramVersion{.inode = status.st_ino,
                        .size = status.st_size,
                        .modified_ns = status.st_mtim.tv_sec * ns_per_second + status.st_mtim.tv_nsec};
}

}  // namespace quadrille::dev
