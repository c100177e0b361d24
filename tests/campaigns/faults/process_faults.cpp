#include "campaigns/faults/faults.hpp"

#include <csignal>
#include <thread>

namespace quadrille::chaos {
namespace {

using namespace std::chrono_literals;

int any_instance(std::mt19937_64& random) { return static_cast<int>(random() % instances); }

void kill_service(Scene& scene, std::mt19937_64& random) {
  const auto victim = any_participant(random);
  const auto instance = any_instance(random);
  scene.system().process(victim, instance).kill();
  scene.start(victim, instance);
}

/// For longer than its leases last: it wakes up as a zombie.
void freeze_service(Scene& scene, std::mt19937_64& random) {
  const auto& victim = scene.system().process(any_participant(random), any_instance(random));
  victim.signal(SIGSTOP);
  std::this_thread::sleep_for(3s);  // a lease is 2 s here
  victim.signal(SIGCONT);
}

/// There and back, both at once.
void jump(Scene& scene, std::mt19937_64& random, std::chrono::seconds ahead) {
  const auto victim = any_participant(random);
  scene.set_clock(victim, ahead);
  std::this_thread::sleep_for(a_while(random));
  scene.set_clock(victim, 0s);
}
std::chrono::seconds far(std::mt19937_64& random) { return std::chrono::seconds(1 + random() % (3 * 24 * 3600)); }
void jump_ahead(Scene& scene, std::mt19937_64& random) { jump(scene, random, far(random)); }
void jump_back(Scene& scene, std::mt19937_64& random) { jump(scene, random, -far(random)); }

}  // namespace

std::vector<Fault> process_faults() {
  return {{"kill a service", kill_service},
          {"freeze a service past its leases", freeze_service},
          {"clock jumps ahead, and back", jump_ahead},
          {"clock jumps back, and ahead", jump_back}};
}

}  // namespace quadrille::chaos
