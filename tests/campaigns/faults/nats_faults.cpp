#include "campaigns/faults/faults.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/cluster_faults.hpp"
#include "support/data_loss.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

namespace quadrille::chaos {
namespace {

using namespace std::chrono_literals;

/// An empty object where the server does not answer, or says that it cannot.
nlohmann::json ask(Scene& scene, const std::string& what) {
  const jetstream::ServerApi api({.url = scene.system().cluster().url(), .client_name = "chaos"});
  const auto answer = api.request({"$JS.API." + what, {}, ""}, 5s);
  auto said = answer ? nlohmann::json::parse(*answer) : nlohmann::json::object();
  return said.contains("error") ? nlohmann::json::object() : said;
}

void await(const char* what, const std::function<bool()>& condition) {
  if (!embedded::await(condition, 180s)) throw std::runtime_error(std::string("NATS: ") + what);
}

void kill_nats(Scene& scene, std::mt19937_64&) {
  scene.system().nats().kill();
  scene.system().nats().start();
}

void delete_consumers(Scene& scene, std::mt19937_64& random) {
  const auto victim = any_participant(random);
  for (const auto& name : ask(scene, "CONSUMER.NAMES.EVT").value("consumers", std::vector<std::string>{}))
    if (name.starts_with(victim + "-")) ask(scene, "CONSUMER.DELETE.EVT." + name);
}

void fill_disk_of_nats(Scene& scene, std::mt19937_64& random) {
  scene.nats_disk()->fill();
  std::this_thread::sleep_for(a_while(random));
  scene.nats_disk()->make_room();
  scene.system().nats().stop();  // it has switched JetStream off for good
  scene.system().nats().start();
}

void mend_stream(Scene& scene) {
  await("the stream is not recovered", [&] {
    const auto answer = run_recover(scene);
    // nats-server 2.9 may remove the new stream's files with those of the old one, and then stores nothing.
    if (answer.output.find("NATS did not store") != std::string::npos) ask(scene, "STREAM.DELETE.EVT");
    return answer.exit_code == 0;
  });
}

/// The participants repair this by themselves.
void lose_tail(Scene& scene, std::mt19937_64& random) {
  const embedded::TemporaryFolder folder;
  const auto files = support::stream_files(scene.system());
  if (!std::filesystem::exists(files)) return;  // a full disk can cost the whole stream
  support::copy_nats_folder(scene.system(), files, folder.path() / "older");
  std::this_thread::sleep_for(2s + a_while(random));
  support::copy_nats_folder(scene.system(), folder.path() / "older", files);
}

void lose_disk(Scene& scene, std::mt19937_64&) {
  support::lose_nats_disk(scene.system());
  await("no participant recreates the stream", [&] { return !ask(scene, "STREAM.INFO.EVT").empty(); });
}

void delete_stream(Scene& scene, std::mt19937_64& random) {
  ask(scene, "STREAM.DELETE.EVT");
  std::this_thread::sleep_for(a_while(random));
  mend_stream(scene);
}

void purge_stream(Scene& scene, std::mt19937_64& random) {
  ask(scene, "STREAM.PURGE.EVT");
  std::this_thread::sleep_for(a_while(random));
  mend_stream(scene);
}

void kill_leader(Scene& scene, std::mt19937_64&) { support::kill_stream_leader(scene.system().cluster()); }

void rolling_restart(Scene& scene, std::mt19937_64&) { support::restart_in_turn(scene.system().cluster()); }

}  // namespace

std::vector<Fault> nats_faults(Scene& scene) {
  if (scene.system().cluster().size() > 1)
    return {{"kill the stream's leader", kill_leader}, {"restart the cluster's servers in turn", rolling_restart}};
  std::vector<Fault> faults{
      {"kill NATS", kill_nats},         {"consumers deleted", delete_consumers}, {"tail of the stream lost", lose_tail},
      {"disk of NATS lost", lose_disk}, {"stream deleted", delete_stream},       {"stream purged", purge_stream}};
  if (scene.nats_disk()) faults.push_back({"disk of NATS full", fill_disk_of_nats});
  return faults;
}

}  // namespace quadrille::chaos
