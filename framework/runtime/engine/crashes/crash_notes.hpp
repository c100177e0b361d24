#pragma once

#include "runtime/engine/crashes/crash_witness.hpp"
#include "runtime/engine/engine_context.hpp"

/// These change this instance's attempt rows, so that the next process counts crashes against the right jobs. Each
/// commits a transaction of its own, and only warns if that fails.
namespace quadrille::runtime {

/// The process is about to end. `without_attempt` is the job at the site if it has no attempt to count in, or null.
void note_crash(const EngineContext& context, const CrashSite& site, const JobPtr& without_attempt);

/// The instance stops in good order and leaves attempts behind.
void note_orderly_stop(const EngineContext& context);

/// A step has returned after its timeout, so it can no longer end the process.
void note_late_return(const EngineContext& context, const KeyLocks::Attempt& counting);

}  // namespace quadrille::runtime
