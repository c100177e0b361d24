#pragma once

#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/child_process.hpp"

#include <cstddef>
#include <memory>
#include <string>

namespace quadrille::bench {

/// Servers of our own with a database for each participant of the saga that is measured. The participants' programs are
/// started by whoever measures.
class Stand {
 public:
  Stand();

  [[nodiscard]] dev::System& system() { return *system_; }
  /// Starts instances of first, second and third, and waits until they hear.
  void start_participants();
  void stop_participants() { system_->stop_services(); }
  /// As superuser, in a participant's database; the first field of the first row.
  std::string query(const std::string& participant, const std::string& statement) const;
  /// Bytes of memory a process of a participant has now, and had at most: VmRSS, VmHWM.
  struct Memory {
    double now_megabytes = 0;
    double peak_megabytes = 0;
  };
  [[nodiscard]] Memory memory(const std::string& participant, int instance = 0);
  /// Files and connections that the first instance of a participant has open.
  [[nodiscard]] std::size_t descriptors(const std::string& participant);

 private:
  embedded::TemporaryFolder folder_;
  std::unique_ptr<dev::System> system_;
};

/// The participants of the saga besides the one that begins it.
inline constexpr const char* participants[] = {"first", "second", "third"};

}  // namespace quadrille::bench
