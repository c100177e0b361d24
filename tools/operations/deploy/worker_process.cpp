#include "operations/deploy/worker_process.hpp"

#include <csignal>
#include <iostream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

namespace quadrille::deploy {

void continue_in_worker_process() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGPIPE, SIGCHLD}) sigaddset(&signals, number);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  static_cast<void>(std::signal(SIGCHLD, SIG_DFL));
  std::cout.flush();
  constexpr int max_workers = 3;  // the next one finishes what a killed one has left
  int status = 0;
  for (int workers = 0; workers == 0 || (WIFSIGNALED(status) && workers < max_workers); ++workers) {
    const pid_t worker = ::fork();
    if (worker < 0) throw std::system_error(errno, std::generic_category(), "cannot start a process");
    if (worker == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGTERM);
      ::setsid();
      return;
    }
    // This process outlasts a signal too, because a container ends with its first process.
    while (::waitpid(worker, &status, WNOHANG) == 0)
      if (int number = 0; sigwait(&signals, &number) == 0 && number != SIGCHLD) ::kill(worker, SIGTERM);
  }
  ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

bool command_was_interrupted() {
  sigset_t pending;
  return sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1;
}

}  // namespace quadrille::deploy
