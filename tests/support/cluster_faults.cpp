#include "support/cluster_faults.hpp"

#include "local_servers/embedded/probe.hpp"
#include "support/places.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <stdexcept>

namespace quadrille::support {
namespace {

using nlohmann::json;

constexpr std::chrono::seconds election_patience{15};
constexpr std::chrono::milliseconds between_polls{100};

/// One server's own copy of the stream; empty if it has none or does not respond.
json local_stream(const embedded::NatsCluster& cluster, std::size_t server) {
  const auto answer = httplib::Client("127.0.0.1", cluster.monitor_port(server)).Get("/jsz?streams=true");
  if (!answer || answer->status != 200) return json::object();
  for (const auto& account : json::parse(answer->body).value("account_details", json::array()))
    for (const auto& stream : account.value("stream_detail", json::array()))
      if (stream.value("name", "") == "EVT") return stream;
  return json::object();
}

std::string leader_of(const json& stream) { return stream.value("/cluster/leader"_json_pointer, ""); }

bool is_led_by(const json& stream, std::size_t server) {
  return leader_of(stream) == embedded::NatsCluster::name(server);
}

std::optional<std::size_t> stream_leader(const embedded::NatsCluster& cluster) {
  for (std::size_t server = 0; server < cluster.size(); ++server)
    if (is_led_by(local_stream(cluster, server), server)) return server;
  return std::nullopt;
}

std::optional<std::size_t> await_stream_leader(const embedded::NatsCluster& cluster) {
  std::optional<std::size_t> leader;
  embedded::await([&] { return (leader = stream_leader(cluster)).has_value(); }, election_patience, between_polls);
  return leader;
}

void await_replicas(const embedded::NatsCluster& cluster) {
  const auto all_current = [&] {
    const auto leader = stream_leader(cluster);
    if (!leader) return false;
    const auto replicas = local_stream(cluster, *leader).value("/cluster/replicas"_json_pointer, json::array());
    return !replicas.empty() &&
           std::ranges::all_of(replicas, [](const json& replica) { return replica.value("current", false); });
  };
  if (!embedded::await(all_current, election_patience, between_polls))
    std::cout << "a replica of stream EVT has not caught up" << std::endl;
}

}  // namespace

ProductionNats::ProductionNats() {
  const char* const chosen = std::getenv("QUADRILLE_CLUSTER_NATS");
  const auto folder = chosen == nullptr ? root() / "build/cluster" : chosen;
  if (!std::filesystem::exists(folder / "nats-server"))
    throw std::runtime_error(
        "this test needs nats-server 2.11 or later in build/cluster; `tools/test --all` provides it");
  if (const char* path = std::getenv("PATH")) path_ = path;
  setenv("PATH", (folder.string() + ":" + path_).c_str(), 1);
}

ProductionNats::~ProductionNats() { setenv("PATH", path_.c_str(), 1); }

void kill_stream_leader(embedded::NatsCluster& cluster) {
  auto& victim = cluster.server(await_stream_leader(cluster).value_or(0));
  victim.kill();
  if (!await_stream_leader(cluster)) std::cout << "no other server has become the leader of stream EVT" << std::endl;
  victim.start();
  await_replicas(cluster);
}

void restart_in_turn(embedded::NatsCluster& cluster) {
  for (std::size_t server = 0; server < cluster.size(); ++server) {
    cluster.server(server).stop();
    cluster.server(server).start();
    await_replicas(cluster);
  }
}

}  // namespace quadrille::support
