#pragma once

#include "runtime/engine/jobs/job.hpp"

namespace quadrille::runtime {

/// Marks the current thread as running a service's code for one job, so that a fatal signal names its cause.
class CrashSite {
 public:
  /// The arguments outlive it.
  CrashSite(const Part& its_part, const Job::Description& its_job);
  /// Never returns once another thread has crashed, because the result may come from damaged memory.
  ~CrashSite();
  CrashSite(const CrashSite&) = delete;
  CrashSite& operator=(const CrashSite&) = delete;

  const Part& part;
  const Job::Description& job;

 private:
  const CrashSite* const outer_;
};

/// While a witness exists, a thread that crashes at a CrashSite waits, for three seconds at most. The process then ends
/// by the same signal.
class CrashWitness {
 public:
  CrashWitness();
  ~CrashWitness();
  CrashWitness(const CrashWitness&) = delete;
  CrashWitness& operator=(const CrashWitness&) = delete;

  /// Without this call, no crash is seen. A signal for which the program has its own handler is left alone.
  static void install_handlers();
  /// Where the first thread has crashed, or null.
  [[nodiscard]] static const CrashSite* crash();
};

}  // namespace quadrille::runtime
