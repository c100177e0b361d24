#pragma once

#include "core/clock.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {
class Transaction;
}

namespace quadrille::runtime {

/// Tells an outage of a provider from the failure of one call, and limits the calls to a provider that is away. Each
/// instance learns this from its own calls. A `job` is the message, timer or command that calls, and `now` is the time
/// at which its step began. Thread-safe.
class Outages {
 public:
  struct Wait {
    std::string provider;
    std::chrono::milliseconds delay{};
  };

  /// Empty if the call may be sent now. If `step` is given, its calls are not held back once that has made it wait
  /// although it goes on after a real failure. Such a step catches Unknown, which only a sent request can throw.
  [[nodiscard]] std::optional<Wait> admit(const std::string& provider, const std::string& job, TimePoint now,
                                          const std::string& step = {});
  enum class Reaction : std::uint8_t { goes_on, waits };
  void note_reaction(const std::string& provider, const std::string& step, Reaction reaction);
  /// Empty if the failure may be the call's own, so that it counts as an attempt.
  [[nodiscard]] std::optional<Wait> note_failure(const std::string& provider, const std::string& job, TimePoint now);
  void note_answer(const std::string& provider, const std::string& job, TimePoint now);
  /// The providers for which a step has waited lately, each with the start of its outage.
  [[nodiscard]] std::map<std::string, TimePoint> away(TimePoint now) const;

 private:
  struct State {
    std::set<std::string> failed;    ///< the jobs that have failed since the last answer
    std::set<std::string> suspects;  ///< the jobs whose own last request has failed
    TimePoint since{};               ///< of the first of those failures
    TimePoint answered_at{};
    std::optional<TimePoint> waited_at;
    bool is_closed = false;  ///< only probes are sent
    TimePoint next_probe{};
    TimePoint next_probe_of_suspects{};  ///< apart, so that calls which always fail cannot take every probe
    TimePoint reopened_at{};
    std::uint32_t admitted = 0;                           ///< since then
    std::map<std::string, std::set<Reaction>> reactions;  ///< to the latest run of failures, by step
  };
  /// During an outage, one call now and then finds out whether it is over.
  [[nodiscard]] static bool take_probe(State& state, const std::string& job, TimePoint now);
  /// Lets the calls return gradually, so that their backlog does not bring the provider down again.
  [[nodiscard]] static std::optional<Wait> admit_after_outage(const std::string& provider, State& state,
                                                              const std::string& job, TimePoint now);
  [[nodiscard]] static Wait wait_for(const std::string& provider, State& state, const std::string& job, TimePoint now);

  mutable std::mutex mutex_;
  std::map<std::string, State> providers_;
};

struct AwayProvider {
  TimePoint since{};
  std::uint64_t waiting = 0;  ///< messages of all instances, counted up to 10,000
};

/// By name. `own` adds the providers for which only timers or commands wait.
[[nodiscard]] std::map<std::string, AwayProvider> away_providers(Transaction& transaction,
                                                                 const std::string& participant, const Outages& own,
                                                                 TimePoint now);

}  // namespace quadrille::runtime
