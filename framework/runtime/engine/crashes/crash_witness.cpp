#include "runtime/engine/crashes/crash_witness.hpp"

#include <csignal>
#include <poll.h>
#include <unistd.h>
#include <utility>

namespace quadrille::runtime {
namespace {

// Other TLS models may allocate at the first use, which a signal handler must not do.
[[gnu::tls_model("initial-exec")]] thread_local const CrashSite* current_site = nullptr;
std::atomic<const CrashSite*> first_crash = nullptr;
std::atomic<int> witnesses = 0;
std::atomic<pid_t> witnessed_process = 0;  // a child that a step has forked has no witness

void on_fatal_signal(int number, siginfo_t* info, void* /*context*/) {
  const auto process = ::getpid();
  const bool is_fault = info->si_code > 0;
  const bool is_from_this_thread = is_fault || (info->si_code == SI_TKILL && info->si_pid == process);
  if (is_from_this_thread && process == witnessed_process) {
    const CrashSite* none = nullptr;
    first_crash.compare_exchange_strong(none, current_site);
    // A witness may need a lock that this thread holds.
    for (int waits = 0; waits < 600 && first_crash != nullptr && witnesses > 0; ++waits) ::poll(nullptr, 0, 5);
  }
  std::signal(number, SIG_DFL);
  std::raise(number);  // delivered after the return, so a core file shows the original stack
  if (process == 1 && !is_fault && first_crash != nullptr) ::_exit(128 + number);  // init ignores a raised signal
}

}  // namespace

CrashSite::CrashSite(const Part& its_part, const Job::Description& its_job)
    : part(its_part), job(its_job), outer_(std::exchange(current_site, this)) {}

CrashSite::~CrashSite() {
  while (first_crash != nullptr) ::pause();
  current_site = outer_;
}

void CrashWitness::install_handlers() {
  witnessed_process = ::getpid();
  for (const int number : {SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL}) {
    struct sigaction action{};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    ::sigaction(number, &action, nullptr);
  }
}

CrashWitness::CrashWitness() { ++witnesses; }

CrashWitness::~CrashWitness() { --witnesses; }

const CrashSite* CrashWitness::crash() { return first_crash; }

}  // namespace quadrille::runtime
