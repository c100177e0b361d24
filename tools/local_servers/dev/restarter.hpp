#pragma once

#include "local_servers/dev/program_file.hpp"
#include "local_servers/dev/system.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <ostream>
#include <string>

namespace quadrille::dev {

/// Writes how a process has ended, with the end of its log, because the log may be deleted later.
void report_end(std::ostream& out, const std::string& name, const System::End& end);

/// Restarts one participant of a System when its program has been rebuilt or has crashed, and reports each action to
/// `out`. A rebuilt program first gets its new migrations. Not thread-safe.
class Restarter {
 public:
  /// Construct it before the participant starts, so that no build goes unnoticed.
  Restarter(System& system, ServiceSpec service, std::filesystem::path migrations, std::ostream& out);

  /// Takes the next step without waiting for a process. Call it several times a second once the participant is ready.
  /// Returns true when a rebuilt program has become ready.
  bool poll();

 private:
  using Clock = std::chrono::steady_clock;
  enum class Phase : std::uint8_t {
    running,
    due,       ///< it is restarted at `deadline_`; its old process may still run
    stopping,  ///< its old process is killed at `deadline_`
    starting,
    stopped,  ///< it has exited with code 0, which means that its user has stopped it
  };
  static constexpr std::chrono::seconds first_delay{1};

  bool watch_program();
  void notice_exit();
  void retry_later();
  void begin_restart();
  void finish_restart();
  std::ostream& say();

  System& system_;
  ServiceSpec service_;
  std::filesystem::path migrations_;
  std::ostream& out_;
  std::optional<ProgramVersion> version_;    ///< that runs or is about to run
  std::optional<ProgramVersion> last_seen_;  ///< by the previous poll
  bool is_new_build_ = false;                ///< `version_` has never been ready
  Phase phase_ = Phase::running;
  Clock::time_point deadline_;
  Clock::time_point started_at_ = Clock::now();
  std::chrono::seconds delay_ = first_delay;
};

}  // namespace quadrille::dev
