#include "local_servers/dev/restarter.hpp"

#include "local_servers/dev/readiness.hpp"
#include "local_servers/embedded/probe.hpp"
#include "migrate/migrate.hpp"

#include <algorithm>
#include <csignal>
#include <exception>
#include <utility>

namespace quadrille::dev {
namespace {

constexpr std::chrono::seconds longest_restart_delay{30};
constexpr std::chrono::seconds healthy_uptime{60};  // a crash after this time begins with the first delay again
constexpr std::chrono::seconds stop_timeout{40};

}  // namespace

void report_end(std::ostream& out, const std::string& name, const System::End& end) {
  const auto& [code, log, offset] = end;
  const std::string how =
      code > 128 ? "was ended by signal " + std::to_string(code - 128) : "ended with exit code " + std::to_string(code);
  const auto lines = embedded::tail(log, offset);
  out << "\n" << name << " " << how << "; the end of " << log.string() << ":\n" << lines;
  out << (lines.ends_with('\n') ? "" : "\n") << std::flush;
}

Restarter::Restarter(System& system, ServiceSpec service, std::filesystem::path migrations, std::ostream& out)
    : system_(system),
      service_(std::move(service)),
      migrations_(std::move(migrations)),
      out_(out),
      version_(finished_version(service_.program)) {}

bool Restarter::poll() {
  const bool can_start = watch_program();
  if (phase_ == Phase::running || phase_ == Phase::starting) notice_exit();
  try {
    if (phase_ == Phase::due && can_start && Clock::now() >= deadline_) begin_restart();
    if (phase_ == Phase::stopping && can_start) finish_restart();
  } catch (const std::exception& error) {
    say() << "cannot restart: " << error.what() << std::endl;
    retry_later();
  }
  if (phase_ != Phase::starting || !is_ready(system_.http(service_.participant))) return false;
  phase_ = Phase::running;
  say() << "ready" << std::endl;
  return std::exchange(is_new_build_, false);
}

/// Returns whether the program is complete. Not every file system shows a writer, so two polls must also agree.
bool Restarter::watch_program() {
  const auto version = finished_version(service_.program);
  if (std::exchange(last_seen_, version) != version || !version) return false;
  if (std::exchange(version_, version) == version) return true;
  say() << service_.program.filename().string() << " was rebuilt; restarting" << std::endl;
  is_new_build_ = true;
  phase_ = Phase::due;
  deadline_ = Clock::now();
  delay_ = first_delay;
  return true;
}

void Restarter::notice_exit() {
  const auto code = system_.process(service_.participant).wait(std::chrono::milliseconds(0));
  if (!code) return;
  report_end(out_, service_.participant, system_.end_of(system_.log(service_.participant).stem(), *code));
  if (*code == 0) {
    phase_ = Phase::stopped;
    say() << "stopped; it starts again when " << service_.program.string() << " is rebuilt or touched" << std::endl;
    return;
  }
  if (phase_ == Phase::running && Clock::now() - started_at_ >= healthy_uptime) delay_ = first_delay;
  retry_later();
}

void Restarter::retry_later() {
  if (system_.process(service_.participant).running())
    say() << "the old process keeps running; trying again in " << delay_.count() << " s" << std::endl;
  else if (finished_version(service_.program))
    say() << "restarting in " << delay_.count() << " s" << std::endl;
  else
    say() << "restarting when " << service_.program.string() << " is built" << std::endl;
  phase_ = Phase::due;
  deadline_ = Clock::now() + delay_;
  delay_ = std::min(2 * delay_, longest_restart_delay);
}

/// Migrates first, as a deployment does, so that a faulty migration leaves the old process running.
void Restarter::begin_restart() {
  const auto& name = service_.participant;
  if (is_new_build_)
    for (const auto& migration : migrate::apply(system_.owner_url(name), migrate::find(migrations_, name), false))
      say() << "applied " << migration << std::endl;
  system_.process(name).signal(SIGTERM);
  phase_ = Phase::stopping;
  deadline_ = Clock::now() + stop_timeout;
}

void Restarter::finish_restart() {
  auto& old = system_.process(service_.participant);
  if (old.running()) {
    if (Clock::now() < deadline_) return;
    say() << "did not stop within " << stop_timeout.count() << " s; killing it" << std::endl;
    old.kill();
  }
  system_.start(service_.participant);
  phase_ = Phase::starting;
  started_at_ = Clock::now();
}

std::ostream& Restarter::say() { return out_ << service_.participant << ": "; }

}  // namespace quadrille::dev
