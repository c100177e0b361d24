#include "testing/call_faults.hpp"

namespace quadrille::testing {
namespace {

/// By the number of the request that it hits, not counting those within an outage.
using FaultPlan = std::map<std::size_t, const CallFault*>;
using Story = std::function<void(Choreography&, FakeProvider&)>;

std::string describe_stuck(Choreography& system, const std::string& saga) {
  try {
    system.expect_state(saga, SagaState::completed);
    return {};
  } catch (const std::runtime_error& error) {
    return error.what();
  }
}

/// Returns the number of requests at which a fault can begin.
std::size_t run_with_faults(const Story& story, const FaultPlan& plan, CallExploration& found) {
  FakeProvider provider;
  Choreography system;
  std::size_t count = 0;
  std::string faults;
  inject_call_faults(system, provider, [&](const std::string& request) -> const CallFault* {
    const auto planned = plan.find(count++);
    if (planned == plan.end()) return nullptr;
    faults += (faults.empty() ? "when '" : " and '") + request + "' is " + planned->second->name;
    return planned->second;
  });
  std::vector<std::string> violations;
  try {
    story(system, provider);
    system.advance(std::chrono::hours(24));
    provider.apply_late_calls();
    std::string stuck;
    violations = provider.violations([&](const std::string& saga) {
      const auto state = system.state(saga);
      if (state == SagaState::stuck) stuck = describe_stuck(system, saga);
      return state;
    });
    if (!stuck.empty()) violations.push_back(stuck);
    if (provider.requests() == 0) violations.emplace_back("the story makes no call to the provider");
  } catch (const std::runtime_error& error) {
    violations.emplace_back(error.what());
  }
  ++found.runs;
  for (auto& violation : violations)
    found.violations.push_back(violation.append(", ").append(faults.empty() ? "without a fault" : faults));
  return count;
}

}  // namespace

CallExploration explore_calls(const Story& story, std::size_t depth) {
  CallExploration found;
  std::vector<FaultPlan> plans(1);
  for (std::size_t next = 0; next < plans.size(); ++next) {
    const auto plan = plans[next];
    const auto requests = run_with_faults(story, plan, found);
    // Further faults would only repeat a violation.
    if (plan.size() == depth || (next == 0 && !found.violations.empty())) continue;
    for (auto request = plan.empty() ? 0 : plan.rbegin()->first + 1; request < requests; ++request)
      for (const auto& fault : call_faults) plans.emplace_back(plan)[request] = &fault;
  }
  return found;
}

}  // namespace quadrille::testing
