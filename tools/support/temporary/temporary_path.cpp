#include "support/temporary/temporary_path.hpp"

#include <atomic>
#include <cerrno>
#include <csignal>
#include <mutex>
#include <semaphore.h>
#include <set>
#include <spawn.h>
#include <string>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

namespace quadrille {
namespace {

std::atomic<int> ended_by = 0;
sem_t ended;
pid_t ours = 0;

/// Too little may be done in here to remove anything: a thread is woken for that.
void end(int signal) {
  if (getpid() != ours) {  // a child that has not become another program yet
    std::signal(signal, SIG_DFL);
    std::raise(signal);
    return;
  }
  const int error = errno;
  ended_by = signal;
  sem_post(&ended);
  errno = error;
}

/// Signals that somebody ignores, or waits for by himself, are left to him.
class Remover {
 public:
  static Remover& instance() {
    static auto* const remover = new Remover;  // as its thread, it is never destroyed
    return *remover;
  }
  void add(const std::string& path) {
    const std::scoped_lock lock(mutex_);
    paths_.insert(path);
  }
  void forget(const std::string& path) {
    const std::scoped_lock lock(mutex_);
    paths_.erase(path);
  }

 private:
  Remover() {
    ours = getpid();
    sem_init(&ended, 0, 0);
    std::thread([this] {
      sigset_t all;
      sigfillset(&all);
      pthread_sigmask(SIG_SETMASK, &all, nullptr);
      while (sem_wait(&ended) != 0) {
      }
      remove_all();
      std::signal(ended_by, SIG_DFL);
      pthread_sigmask(SIG_UNBLOCK, &all, nullptr);
      std::raise(ended_by);
    }).detach();
    for (const int signal : {SIGHUP, SIGINT, SIGPIPE, SIGTERM}) {
      struct sigaction now {};
      if (sigaction(signal, nullptr, &now) == 0 && now.sa_handler == SIG_DFL) std::signal(signal, end);
    }
  }

  /// By a process that outlives this one, whose servers go on writing until they are dead as well.
  void remove_all() {
    std::vector<std::string> words{"sh", "-c", R"(rm -rf -- "$@" 2>/dev/null || { sleep 1; rm -rf -- "$@"; })", "sh"};
    {
      const std::scoped_lock lock(mutex_);
      words.insert(words.end(), paths_.begin(), paths_.end());
    }
    std::vector<char*> arguments;
    for (auto& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    pid_t process = 0;
    posix_spawnp(&process, "sh", nullptr, nullptr, arguments.data(), environ);
  }

  std::mutex mutex_;
  std::set<std::string> paths_;
};

}  // namespace

TemporaryPath::TemporaryPath(std::filesystem::path path) : path_(std::move(path)) { Remover::instance().add(path_); }

TemporaryPath::~TemporaryPath() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  Remover::instance().forget(path_);
}

}  // namespace quadrille
