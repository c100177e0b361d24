#pragma once

#include "quadrille/testing/provider.hpp"
#include "testing/world.hpp"

#include <span>

namespace quadrille::testing {

struct CallFault {
  const char* name;
  FakeProvider::Fault fault = FakeProvider::Fault::none;
  std::size_t requests = 1;  ///< with this key that it hits
  bool crash = false;
  void (*fail_step)() = nullptr;  ///< throws what the step throws after the answer
};

/// Injects faults at the outside calls of one run of a story, and acts as its operator afterwards.
class CallFaults {
 public:
  /// Names the fault of a request that is not within an outage, or null.
  using Choose = std::function<const CallFault*(const std::string& request, std::span<const CallFault> possible)>;
  CallFaults(Choreography& system, FakeProvider& provider, Choose choose);

  /// After a fault: lets days pass, settles the listed calls and retries the parked messages.
  void repair();
  void advance(std::chrono::milliseconds length);
  /// A fault may have left a command without a success.
  [[nodiscard]] bool needs_repair() const { return faults_ > 0; }
  [[nodiscard]] World& world() { return world_; }

 private:
  FakeProvider::Fault fault_of(const std::string& key, const std::string& request);
  void settle_calls(World::Actor& actor);

  Choreography& system_;
  World& world_;
  FakeProvider& provider_;
  const Choose choose_;
  std::map<std::string, CallFault> lasting_;  ///< by key
  std::size_t faults_ = 0;                    ///< that may need an operator
  bool has_failed_step_ = false;
  void (*due_failure_)() = nullptr;
};

}  // namespace quadrille::testing
