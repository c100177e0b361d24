#include "local_servers/embedded/nats_cluster.hpp"

#include "local_servers/embedded/probe.hpp"

#include <httplib.h>

#include <algorithm>
#include <stdexcept>

namespace quadrille::embedded {
namespace {

std::string cluster_config(int own_port, const std::vector<int>& all_ports) {
  std::string routes;
  for (const int port : all_ports) routes += " \"nats://127.0.0.1:" + std::to_string(port) + "\",";
  return "cluster { name: quadrille, listen: \"127.0.0.1:" + std::to_string(own_port) + "\", routes: [" + routes +
         " ] }\n";
}

}  // namespace

NatsCluster::NatsCluster(const Options& options) : folder_(options.folder) {
  const auto count = options.servers;
  const bool alone = count == 1;
  std::vector<int> ports(3 * count);
  std::ranges::generate(ports, free_port);
  const auto routes_begin = ports.begin() + static_cast<std::ptrdiff_t>(count);
  const auto monitors_begin = routes_begin + static_cast<std::ptrdiff_t>(count);
  const std::vector<int> route_ports(routes_begin, monitors_begin);
  monitor_ports_.assign(monitors_begin, ports.end());
  for (std::size_t i = 0; i < count; ++i) {
    const auto monitor = "http: \"127.0.0.1:" + std::to_string(monitor_ports_[i]) + "\"\n";
    servers_.emplace_back(NatsServer::Options{
        .folder = alone ? folder_ : folder_ / name(i),
        .name = alone ? "" : name(i),
        .port = options.client_ports.empty() ? ports[i] : options.client_ports.at(i),
        .extra_config = monitor + (alone ? "" : cluster_config(route_ports[i], route_ports)) + options.extra_config,
        .environment = options.environment});
  }
  await_healthy();
}

std::string NatsCluster::url(const std::string& user, const std::string& password) const {
  const auto login = user.empty() ? "" : user + ":" + password + "@";
  std::string urls;
  for (const auto& server : servers_)
    urls += (urls.empty() ? "nats://" : ",nats://") + login + "127.0.0.1:" + std::to_string(server.port());
  return urls;
}

void NatsCluster::await_healthy() const {
  constexpr std::chrono::seconds patience{60};
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    httplib::Client client("127.0.0.1", monitor_ports_[i]);
    std::string last = "no answer";
    const auto healthy = [&] {
      const auto answer = client.Get("/healthz");
      if (answer) last = answer->body;
      return answer && answer->status == 200;
    };
    if (!await(healthy, patience))
      throw std::runtime_error(name(i) + " is not healthy: " + last + "\n" + tail(servers_[i].log()));
  }
}

}  // namespace quadrille::embedded
