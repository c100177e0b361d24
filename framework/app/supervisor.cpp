#include "app/supervisor.hpp"

#include "core/stop_signals.hpp"
#include "quadrille/exit_code.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <iostream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace quadrille::app {
namespace {

/// Names the pipe on which a participant reports its stages.
constexpr const char* link_variable = "_QUADRILLE_SUPERVISOR_FD";
constexpr std::chrono::seconds restart_delay{1};

std::string describe_end(int status) {
  if (WIFEXITED(status)) return "exited with code " + std::to_string(WEXITSTATUS(status));
  const int number = WTERMSIG(status);
  std::string name = "signal " + std::to_string(number);
  for (const auto& [known, text] : {std::pair{SIGSEGV, "SIGSEGV"},
                                    {SIGABRT, "SIGABRT"},
                                    {SIGBUS, "SIGBUS"},
                                    {SIGFPE, "SIGFPE"},
                                    {SIGILL, "SIGILL"},
                                    {SIGKILL, "SIGKILL"}})
    if (known == number) name = text;
  return "was ended by " + name + " (" + ::strsignal(number) + ")";
}

class Supervisor {
 public:
  Supervisor(const std::vector<std::string>& arguments, const std::vector<std::string>& names) : arguments_(arguments) {
    for (const auto& name : names) children_.push_back({.name = name});
  }

  int run() {
    const StopSignals signals;
    std::signal(SIGCHLD, SIG_DFL);
    while (!stopping_ || std::ranges::any_of(children_, &Child::runs)) {
      for (auto& child : children_)
        if (!stopping_ && !child.runs() && std::chrono::steady_clock::now() >= child.next_start) start(child);
      if (signals.came(std::chrono::milliseconds(100))) stop();
      for (auto& child : children_)
        if (int status = 0; child.runs() && ::waitpid(child.pid, &status, WNOHANG) != 0) ended(child, status);
    }
    return exit_code_;
  }

 private:
  struct Child {
    std::string name;
    pid_t pid = -1;
    int reports = -1;
    StartStage stage = StartStage::launched;  ///< the furthest that any of its processes has reached
    std::chrono::steady_clock::time_point next_start = {};

    [[nodiscard]] bool runs() const { return pid > 0; }
  };

  void start(Child& child) {
    auto arguments = arguments_;
    arguments.insert(arguments.end(), {"--participant", child.name});
    const auto argv = as_argv(arguments);
    const auto parent = ::getpid();
    std::array link{-1, -1};
    if (::pipe2(link.data(), O_CLOEXEC | O_NONBLOCK) == 0) {
      ::setenv(link_variable, std::to_string(link[1]).c_str(), 1);
      child.pid = ::fork();
    }
    if (child.pid == 0) {
      for (const int number : {SIGINT, SIGTERM}) std::signal(number, SIG_DFL);
      sigset_t none;
      sigemptyset(&none);
      sigprocmask(SIG_SETMASK, &none, nullptr);
      ::fcntl(link[1], F_SETFD, 0);
      ::prctl(PR_SET_PDEATHSIG, SIGTERM);
      if (::getppid() == parent) ::execv("/proc/self/exe", argv.data());
      ::_exit(server_is_away);
    }
    if (!child.runs()) fail(child, "cannot start: " + std::generic_category().message(errno), server_is_away);
    ::close(link[1]);
    child.reports = link[0];
  }

  void ended(Child& child, int status) {
    child.pid = -1;
    for (StartStage stage{}; ::read(child.reports, &stage, sizeof stage) > 0;)
      child.stage = std::max(child.stage, stage);
    ::close(child.reports);
    const bool crashed = WIFSIGNALED(status);
    const int code = crashed ? 1 : WEXITSTATUS(status);
    if (stopping_ && (code == 0 || (crashed && (WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT)))) return;
    if (stopping_ || code == set_up_is_wrong || child.stage < (crashed ? StartStage::configured : StartStage::ready))
      return fail(child, describe_end(status), code);
    std::cerr << "participant " + child.name + " " + describe_end(status) + "; restarting it\n";
    child.next_start = std::chrono::steady_clock::now() + restart_delay;
  }

  void fail(const Child& child, const std::string& cause, int code) {
    std::cerr << "participant " + child.name + " " + cause + "; stopping all participants\n";
    if (exit_code_ == 0) exit_code_ = code;
    stop();
  }

  void stop() {
    if (std::exchange(stopping_, true)) return;
    for (const auto& child : children_)
      if (child.runs()) ::kill(child.pid, SIGTERM);
  }

  const std::vector<std::string>& arguments_;
  std::vector<Child> children_;
  bool stopping_ = false;
  int exit_code_ = 0;
};

}  // namespace

int supervise(const std::vector<std::string>& arguments, const std::vector<std::string>& participants) {
  return Supervisor(arguments, participants).run();
}

SupervisorLink::SupervisorLink() {
  const char* const number = std::getenv(link_variable);
  if (number == nullptr) return;
  descriptor_ = std::atoi(number);
  // Programs that a step starts must not inherit the link.
  ::fcntl(descriptor_, F_SETFD, FD_CLOEXEC);
  ::unsetenv(link_variable);
}

void SupervisorLink::report(StartStage stage) const {
  if (descriptor_ < 0) return;
  // This fails only if the supervisor is gone, or if the pipe is full of earlier reports.
  [[maybe_unused]] const auto written = ::write(descriptor_, &stage, sizeof stage);
}

std::vector<char*> as_argv(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (auto& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace quadrille::app
