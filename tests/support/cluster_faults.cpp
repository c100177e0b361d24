#include "support/cluster_faults.hpp"

#include "local_servers/embedded/probe.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <thread>

namespace quadrille::support {
namespace {

using nlohmann::json;

constexpr std::chrono::seconds election_patience{15};
constexpr std::chrono::milliseconds between_polls{100};

/// One server's own copy of the stream; empty if it has none or does not respond.
json local_stream(const embedded::NatsCluster& cluster, std::size_t server, const std::string& detail = "streams") {
  const auto answer = httplib::Client("127.0.0.1", cluster.monitor_port(server)).Get("/jsz?" + detail + "=true");
  if (!answer || answer->status != 200) return json::object();
  for (const auto& account : json::parse(answer->body).value("account_details", json::array()))
    for (const auto& stream : account.value("stream_detail", json::array()))
      if (stream.value("name", "") == "EVT") return stream;
  return json::object();
}

std::string leader_of(const json& stream_or_consumer) {
  return stream_or_consumer.value("/cluster/leader"_json_pointer, "");
}

bool is_led_by(const json& stream_or_consumer, std::size_t server) {
  return leader_of(stream_or_consumer) == embedded::NatsCluster::name(server);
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

/// A text changes or disappears when the cluster makes progress.
std::set<std::string> signs_of_damage(const embedded::NatsCluster& cluster) {
  std::set<std::string> signs;
  std::set<std::uint64_t> ends;
  std::map<std::string, std::set<std::string>> leaders;  // as the servers see them
  for (std::size_t server = 0; server < cluster.size(); ++server) {
    const auto stream = local_stream(cluster, server, "consumers");
    ends.insert(stream.value("/state/last_seq"_json_pointer, std::uint64_t{0}));
    leaders["stream EVT"].insert(leader_of(stream));
    for (const auto& consumer : stream.value("consumer_detail", json::array())) {
      const auto name = "consumer " + consumer.value("name", "");
      if (name.find('-') == std::string::npos) continue;  // a reader's ephemeral consumer
      leaders[name].insert(leader_of(consumer));
      const bool has_work = consumer.value("num_pending", 0) + consumer.value("num_ack_pending", 0) > 0;
      if (is_led_by(consumer, server) && has_work && consumer.value("num_waiting", 0) > 0)
        signs.insert(name + " has messages and a request, but stays at delivery " +
                     consumer.at("delivered").at("consumer_seq").dump());
    }
  }
  if (ends.size() > 1) signs.insert("the replicas of stream EVT end at " + json(ends).dump());
  for (const auto& [name, seen] : leaders)
    if (seen.size() > 1 || seen.contains("")) signs.insert("the servers do not agree on a leader for " + name);
  return signs;
}

}  // namespace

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

bool replace_if_damaged(embedded::NatsCluster& cluster) {
  constexpr std::chrono::seconds longer_than_ack_wait{15};
  const auto before = signs_of_damage(cluster);
  if (before.empty()) return false;
  std::this_thread::sleep_for(longer_than_ack_wait);
  std::vector<std::string> lasting;
  std::ranges::set_intersection(before, signs_of_damage(cluster), std::back_inserter(lasting));
  if (lasting.empty()) return false;
  for (const auto& sign : lasting) std::cout << "nats-server has damaged the cluster: " << sign << std::endl;
  for (std::size_t server = 0; server < cluster.size(); ++server) cluster.server(server).kill();
  for (std::size_t server = 0; server < cluster.size(); ++server) {
    std::filesystem::remove_all(cluster.server(server).log().parent_path() / "jetstream");
    cluster.server(server).start();
  }
  return true;
}

}  // namespace quadrille::support
