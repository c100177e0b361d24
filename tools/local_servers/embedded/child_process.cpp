#include "local_servers/embedded/child_process.hpp"

#include "local_servers/embedded/find_user.hpp"
#include "local_servers/embedded/probe.hpp"
#include "local_servers/embedded/reserve_port.hpp"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <functional>
#include <future>
#include <grp.h>
#include <mutex>
#include <pwd.h>
#include <sstream>
#include <stdexcept>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace quadrille::embedded {
namespace {

constexpr int could_not_start = 127;

int exit_code_of(int status) { return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status); }

[[noreturn]] void become(const Command& command, const passwd* user, char* const* arguments, char* const* environment) {
  // Between fork and exec: only calls that are safe there.
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);  // what we block for ourselves, the child must hear
  setsid();  // Ctrl-C at the terminal reaches us alone; we stop our children in order
  if (!command.output.empty()) {
    const int file = open(command.output.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (file >= 0) {
      dup2(file, STDOUT_FILENO);
      dup2(file, STDERR_FILENO);
    }
  }
  const int nothing = open("/dev/null", O_RDONLY);
  if (nothing >= 0) dup2(nothing, STDIN_FILENO);
  if (user != nullptr && (setgroups(0, nullptr) != 0 || setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))
    _exit(could_not_start);
  if (user != nullptr) prctl(PR_SET_PDEATHSIG, SIGKILL);  // cleared by the change of user
  if (!command.directory.empty() && chdir(command.directory.c_str()) != 0) _exit(could_not_start);
  execve(arguments[0], arguments, environment);
  _exit(could_not_start);
}

/// What ends a child with us (PR_SET_PDEATHSIG) really does so with the thread that forked it. So one thread that never
/// ends forks them all: whoever asks for a child may be gone long before that.
class Forker {
 public:
  pid_t fork(const std::function<pid_t()>& child) {
    const std::scoped_lock one_at_a_time(mutex_);
    std::promise<pid_t> pid;
    asked_.set_value({&child, &pid});
    return pid.get_future().get();
  }
  static Forker& instance() {
    static auto* const forker = new Forker;  // as its thread, it is never destroyed
    return *forker;
  }

 private:
  struct Asked {
    const std::function<pid_t()>* child;
    std::promise<pid_t>* pid;
  };

  Forker() {
    std::thread([this] {
      sigset_t all;
      sigfillset(&all);
      pthread_sigmask(SIG_SETMASK, &all, nullptr);
      for (;;) {
        const auto [child, pid] = asked_.get_future().get();
        asked_ = {};
        pid->set_value((*child)());
      }
    }).detach();
  }

  std::mutex mutex_;
  std::promise<Asked> asked_;
};

std::vector<char*> pointers(std::vector<std::string>& texts) {
  std::vector<char*> result;
  for (auto& text : texts) result.push_back(text.data());
  result.push_back(nullptr);
  return result;
}

std::vector<std::string> environment_with(const std::map<std::string, std::string>& added) {
  std::vector<std::string> result;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    if (!added.contains(text.substr(0, text.find('=')))) result.push_back(text);
  }
  for (const auto& [name, value] : added) result.push_back(name + "=" + value);
  return result;
}

std::string make_temporary_folder() {
  std::string pattern = (std::filesystem::temp_directory_path() / "quadrille-XXXXXX").string();
  if (mkdtemp(pattern.data()) == nullptr)
    throw std::runtime_error("cannot make a folder like " + pattern + ": " + std::strerror(errno));
  return pattern;
}

}  // namespace

ChildProcess::ChildProcess(const Command& command) {
  auto arguments = command.arguments;
  const auto program = find_program(arguments.at(0));
  if (program.empty()) throw std::runtime_error("program not found: " + arguments.at(0));
  arguments[0] = program.string();
  const passwd* user = nullptr;
  if (command.user) {
    user = find_user(command.user->c_str());
    if (user == nullptr) throw std::runtime_error("no such user: " + *command.user);
  }
  auto environment = environment_with(command.environment);
  const auto argument_pointers = pointers(arguments);
  const auto environment_pointers = pointers(environment);
  int reason = 0;
  pid_ = Forker::instance().fork([&] {
    const pid_t child = fork();
    if (child == 0) become(command, user, argument_pointers.data(), environment_pointers.data());
    reason = errno;
    return child;
  });
  if (pid_ < 0) throw std::runtime_error("cannot start " + arguments[0] + ": " + std::strerror(reason));
}

ChildProcess::~ChildProcess() {
  if (pid_ > 0) stop();
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)), exit_code_(std::exchange(other.exit_code_, std::nullopt)) {}

ChildProcess& ChildProcess::operator=(ChildProcess&& other) noexcept {
  std::swap(pid_, other.pid_);
  std::swap(exit_code_, other.exit_code_);
  return *this;
}

bool ChildProcess::running() { return pid_ > 0 && !wait(std::chrono::milliseconds(0)); }

void ChildProcess::signal(int number) const {
  if (pid_ > 0 && !exit_code_) ::kill(pid_, number);
}

int ChildProcess::stop(std::chrono::milliseconds patience, int number) {
  signal(SIGCONT);
  signal(number);
  if (const auto code = wait(patience)) return *code;
  kill();
  return 128 + SIGKILL;
}

void ChildProcess::kill() {
  signal(SIGKILL);
  wait(std::chrono::hours(1));
}

std::optional<int> ChildProcess::wait(std::chrono::milliseconds longest) {
  const auto ended = [this] {
    if (exit_code_) return true;
    int status = 0;
    const pid_t pid = waitpid(pid_, &status, WNOHANG);
    if (pid == pid_)
      exit_code_ = exit_code_of(status);
    else if (pid < 0 && errno == ECHILD)
      exit_code_ = could_not_start;
    return exit_code_.has_value();
  };
  await(ended, longest, std::chrono::milliseconds(5));
  return exit_code_;
}

int free_port() {
  if (const auto port = reserve_port(0)) return *port;
  throw std::runtime_error(std::string("no free port: ") + std::strerror(errno));
}

std::filesystem::path find_program(const std::string& name, const std::vector<std::filesystem::path>& further) {
  if (name.find('/') != std::string::npos) return {access(name.c_str(), X_OK) == 0 ? name : std::string{}};
  std::vector<std::filesystem::path> folders;
  if (const char* path = std::getenv("PATH")) {
    std::istringstream entries(path);
    for (std::string entry; std::getline(entries, entry, ':');) folders.emplace_back(entry);
  }
  folders.emplace_back("/usr/sbin");
  folders.insert(folders.end(), further.begin(), further.end());
  for (const auto& folder : folders)
    if (access((folder / name).c_str(), X_OK) == 0) return folder / name;
  return {};
}

TemporaryFolder::TemporaryFolder() : TemporaryPath(make_temporary_folder()) {}

}  // namespace quadrille::embedded
