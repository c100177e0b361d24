#include "testing/call_faults.hpp"
#include "testing/pending_payments.hpp"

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

/// Returns the faults that can begin at each request.
std::vector<std::span<const CallFault>> run_with_faults(const Story& story, const FaultPlan& plan,
                                                        CallExploration& found) {
  FakeProvider provider;
  Choreography system(1, Choreography::CatchUp::off);
  std::vector<std::span<const CallFault>> requests;
  std::string faults;
  CallFaults injected(system, provider, [&](const std::string& request, auto possible) -> const CallFault* {
    const auto planned = plan.find(requests.size());
    requests.push_back(possible);
    if (planned == plan.end()) return nullptr;
    faults += (faults.empty() ? "when '" : " and '") + request + "' is " + planned->second->name;
    return planned->second;
  });
  PendingPayments payments(injected.world(), provider, {});
  std::vector<std::string> violations;
  try {
    try {
      story(system, provider);
    } catch (const World::Refused&) {
      if (!injected.needs_repair()) throw;
    }
    injected.advance(std::chrono::hours(24));
    injected.repair();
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
  return requests;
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
    for (auto request = plan.empty() ? 0 : plan.rbegin()->first + 1; request < requests.size(); ++request)
      for (const auto& fault : requests[request]) plans.emplace_back(plan)[request] = &fault;
  }
  return found;
}

}  // namespace quadrille::testing
