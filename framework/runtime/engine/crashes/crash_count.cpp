#include "runtime/engine/crashes/crash_count.hpp"

#include "core/random.hpp"

#include <algorithm>

namespace quadrille::runtime {

CrashCount CrashCount::of(const KeyLocks::Attempt& attempt) {
  if (attempt.starts == 0) return {};
  CrashCount count{attempt.crashes, attempt.starts - 1 - attempt.crashes};
  if (attempt.blame == KeyLocks::Blame::own)
    ++count.own;
  else if (attempt.blame != KeyLocks::Blame::other && !attempt.owner_is_alive)
    ++count.unknown;
  return count;
}

std::optional<Failure> CrashCount::failure(std::uint32_t max_own, const std::string& code) const {
  if (own < max_own && unknown < max_unknown) return std::nullopt;
  return Failure{
      .kind = Failure::Kind::crashed,
      .reason = "the process ended " + std::to_string(total()) + " times while " + code +
                (own >= max_own ? " ran; fix the crash, then retry"
                                : " ran beside others, cause unknown; check the log and the memory limit, then retry"),
      .waits_for = WaitsFor::crash_fix};
}

KeyLocks::Attempt CrashCount::into(KeyLocks::Attempt attempt, TimePoint now) const {
  const std::chrono::seconds range(unknown == 0 ? 0 : 1U << (2 * std::min(unknown, 5U)));
  attempt.starts = total() + 1;
  attempt.crashes = own;
  attempt.restart_at =
      unknown == 0 ? now : now + std::chrono::floor<std::chrono::milliseconds>(range * random_fraction());
  return attempt;
}

}  // namespace quadrille::runtime
