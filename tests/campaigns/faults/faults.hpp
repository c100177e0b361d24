#pragma once

#include "campaigns/faults/scene.hpp"
#include "support/program.hpp"

#include <random>
#include <vector>

namespace quadrille::chaos {

/// Something that goes wrong and is mended again: all is well when it returns.
struct Fault {
  const char* name;
  void (*inflict)(Scene&, std::mt19937_64&);  ///< to a victim, and for a time, drawn at random
};

/// Those that this scene can have. One fault of each kind can happen at once.
[[nodiscard]] std::vector<Fault> process_faults();
[[nodiscard]] std::vector<Fault> link_faults();
[[nodiscard]] std::vector<Fault> postgres_faults(const Scene& scene);
[[nodiscard]] std::vector<Fault> nats_faults(Scene& scene);

/// `quadrille recover --apply` with all databases.
Answer run_recover(Scene& scene, std::vector<std::string> arguments = {});
/// Call it before the services start.
void back_up_payment(Scene& scene);
/// Puts that backup in place and follows framework/docs/operate/recovery.md. No other fault may be active.
void restore_payment(Scene& scene);

/// Of the participants.
[[nodiscard]] inline std::string any_participant(std::mt19937_64& random) {
  return participants.at(random() % participants.size());
}
/// How long something goes on.
[[nodiscard]] inline std::chrono::milliseconds a_while(std::mt19937_64& random) {
  return std::chrono::milliseconds(500 + random() % 1'500);
}

}  // namespace quadrille::chaos
