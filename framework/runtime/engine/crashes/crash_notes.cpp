#include "runtime/engine/crashes/crash_notes.hpp"

#include "runtime/engine/commit/key_guard.hpp"

namespace quadrille::runtime {
namespace {

void change_attempts(const EngineContext& context, const char* purpose,
                     const std::function<void(KeyLocks&)>& change) try {
  const auto transaction = context.store.begin();
  change(transaction->key_locks());
  transaction->commit();
} catch (const std::exception& error) {
  context.log.warn(std::string("cannot ") + purpose + ": " + error.what());
}

}  // namespace

void note_crash(const EngineContext& context, const CrashSite& site, const JobPtr& without_attempt) {
  const bool is_ours = &site.part == &context.part;  // a process may run several participants
  if (is_ours) {
    const auto code = site.job.steps.empty() ? "an upcaster" : "step " + *site.job.steps.begin();
    context.log.error(code + " has crashed the process", site.job.log);
  }
  const auto& owner = context.leases.owner();
  change_attempts(context, "count the crash", [&](KeyLocks& locks) {
    if (without_attempt) {
      auto attempt = CrashCount().into(counting_attempt(*without_attempt, owner), context.clock.now());
      attempt.expires_at = attempt.restart_at;
      locks.begin(std::span(&attempt, 1));
    }
    // Naming the job that has crashed clears the others that this process was running.
    locks.blame(owner, is_ours ? site.job.id : "");
  });
}

void note_orderly_stop(const EngineContext& context) {
  change_attempts(context, "note that the stop was no crash",
                  [&](KeyLocks& locks) { locks.blame(context.leases.owner(), ""); });
}

void note_late_return(const EngineContext& context, const KeyLocks::Attempt& counting) {
  change_attempts(context, "note that a step has returned after its timeout",
                  [&](KeyLocks& locks) { locks.end(std::span(&counting, 1)); });
}

}  // namespace quadrille::runtime
