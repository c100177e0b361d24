#include "chaos/faults.hpp"
#include "core/time_text.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/probe.hpp"
#include "local_servers/shop/audit.hpp"
#include "support/places.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <map>
#include <regex>
#include <set>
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

std::filesystem::path tools_log(Scene& scene) { return scene.system().nats().log().parent_path() / "mend.log"; }

bool run_tool(Scene& scene, const std::string& command, std::map<std::string, std::string> environment) {
  environment["QUADRILLE"] = binaries() / "quadrille";
  environment["QUADRILLE_NATS_URL"] = scene.system().nats().url();
  embedded::ChildProcess tool(
      {.arguments = {"bash", "-c", command}, .environment = std::move(environment), .output = tools_log(scene)});
  return tool.wait(60s) == 0;
}

/// What all participants have recorded since everybody had heard everything; the broker drops what it has.
bool say_again(Scene& scene) {
  return std::ranges::all_of(participants, [&](const char* participant) {
    return run_tool(scene,
                    "echo $QUADRILLE_NATS_URL | $QUADRILLE republish --live --target $QUADRILLE_NATS_URL --pace max "
                    "--from $SINCE --database-url \"$DATABASE\"",
                    {{"DATABASE", scene.database(participant)}, {"SINCE", to_rfc3339(scene.all_heard_at())}});
  });
}

/// What framework/docs/recovery.md says for a stream that is gone: it and its consumers are made again, and what may
/// not have been heard is said again.
void mend_stream(Scene& scene) {
  await("the stream is not mended", [&] {
    if (!run_tool(scene, "$QUADRILLE deploy " + (root() / "contracts/shop").string(), {})) return false;
    const bool said = say_again(scene);
    // nats-server 2.9 still removes the old stream's files, and where its disk is slow the new one's too: it then
    // stores nothing more ("error opening msg block file") until the stream is made once more.
    if (!said && embedded::tail(tools_log(scene)).find("the server does not take") != std::string::npos)
      ask(scene, "STREAM.DELETE.EVT");
    return said;
  });
}

void delete_stream(Scene& scene, std::mt19937_64& random) {
  ask(scene, "STREAM.DELETE.EVT");
  std::this_thread::sleep_for(a_while(random));
  mend_stream(scene);
}

/// The server remembers ids for ten minutes, also of what it has no more: it takes them again in a new stream only.
void purge_stream(Scene& scene, std::mt19937_64& random) {
  ask(scene, "STREAM.PURGE.EVT");
  std::this_thread::sleep_for(a_while(random));
  delete_stream(scene, random);
}

std::string leader(Scene& scene) {
  std::string name;
  await("the stream has no leader", [&] {
    name = ask(scene, "STREAM.INFO.EVT").value("/cluster/leader"_json_pointer, "");
    return !name.empty();
  });
  return name;
}

/// Every server has what the stream's leader has: the next may die. (Their health would also ask for each consumer, and
/// under load one of those is always a little behind.)
void await_all_current(Scene& scene) {
  await("a server does not catch up", [&] {
    const auto stream = ask(scene, "STREAM.INFO.EVT");
    const auto replicas = stream.value("/cluster/replicas"_json_pointer, nlohmann::json::array());
    return !replicas.empty() &&
           std::ranges::all_of(replicas, [](const auto& replica) { return replica.value("current", false); });
  });
}

void kill_leader(Scene& scene, std::mt19937_64&) {
  const auto victim = leader(scene);
  scene.system().cluster().server(victim).kill();
  await("nobody takes over", [&] { return leader(scene) != victim; });
  scene.system().cluster().server(victim).start();
  await_all_current(scene);
}

void rolling_restart(Scene& scene, std::mt19937_64&) {
  auto& cluster = scene.system().cluster();
  for (std::size_t i = 0; i < cluster.size(); ++i) {
    cluster.server(i).stop();
    cluster.server(i).start();
    await_all_current(scene);
  }
}

}  // namespace

/// Answers to messages of the lost stream may have come to the new one, which has others of the same numbers: who hears
/// everything again misses none.
void have_heard_again(Scene& scene, const std::string& participant) {
  static const std::regex made_anew("consumer ([a-z0-9_-]+) was made anew");
  std::set<std::string> consumers;
  for (const auto& parked : shop::parked(scene.system(), participant))
    if (std::smatch found; std::regex_search(parked.reason, found, made_anew)) consumers.insert(found[1]);
  for (const auto& consumer : consumers) ask(scene, "CONSUMER.DELETE.EVT." + consumer);
}

void retry_what_is_parked(Scene& scene, bool hear_again) {
  for (const auto* participant : participants) {
    if (hear_again) have_heard_again(scene, participant);
    embedded::ChildProcess({.arguments = {binaries() / "quadrille", "parked", "retry", "--participant", participant,
                                          "--all", "--class", "contract", "--why", "the stream was lost"},
                            .environment = {{"QUADRILLE_NATS_URL", scene.system().nats().url()}},
                            .output = tools_log(scene)})
        .wait(30s);
  }
}

std::vector<Fault> nats_faults(Scene& scene) {
  if (scene.system().cluster().size() > 1)
    return {{"kill the stream's leader", kill_leader}, {"restart the cluster's servers in turn", rolling_restart}};
  std::vector<Fault> faults{{"kill NATS", kill_nats},
                            {"consumers deleted", delete_consumers},
                            {"stream deleted", delete_stream},
                            {"stream purged", purge_stream}};
  if (scene.nats_disk()) faults.push_back({"disk of NATS full", fill_disk_of_nats});
  return faults;
}

}  // namespace quadrille::chaos
