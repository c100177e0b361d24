#include "campaigns/faults/faults.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/data_loss.hpp"

namespace quadrille::chaos {

Answer run_recover(Scene& scene, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"recover", "tests/contracts/shop", "tests/support/bookkeeper", "--apply",
                                       "--nats-url", scene.system().nats().url()});
  for (const auto* participant : participants)
    arguments.insert(arguments.end(), {"--database-url", scene.database(participant)});
  return tool(std::move(arguments));
}

void back_up_payment(Scene& scene) {
  const auto claimed = tool({"migrate", "--participant", "payment", "--database-url", scene.database("payment")});
  if (claimed.exit_code != 0) throw std::runtime_error(claimed.output);
  support::copy_database(scene.system(), "payment", "backup");
}

void restore_payment(Scene& scene) {
  auto& system = scene.system();
  for (int instance = 0; instance < instances; ++instance) system.process("payment", instance).kill();
  support::copy_database(system, "backup", "payment");
  pqxx::connection connection(scene.database("payment"));
  pqxx::nontransaction(connection).exec("ALTER TABLE quadrille.events ALTER position RESTART");  // as after a move
  scene.start("payment", 0);
  if (!system.process("payment").wait(std::chrono::minutes(1)))
    throw std::runtime_error("payment runs on a restored database");
  Answer answer;
  const auto recovered = [&] {
    answer = run_recover(scene, {"--accept", "--program", "payment=" + (binaries() / "shop-payment").string()});
    return answer.exit_code == 0;
  };
  if (!embedded::await(recovered, std::chrono::minutes(3))) throw std::runtime_error(answer.output);
  for (int instance = 0; instance < instances; ++instance) scene.start("payment", instance);
}

}  // namespace quadrille::chaos
