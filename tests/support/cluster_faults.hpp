#pragma once

#include "local_servers/embedded/nats_cluster.hpp"

/// Faults of a NATS cluster that holds stream EVT.
namespace quadrille::support {

/// While it exists, new servers are of a version whose cluster survives a crash, which 2.9 and 2.10 do not always do.
/// QUADRILLE_CLUSTER_NATS names the folder of another version.
class ProductionNats {
 public:
  ProductionNats();
  ~ProductionNats();
  ProductionNats(const ProductionNats&) = delete;
  ProductionNats& operator=(const ProductionNats&) = delete;

 private:
  std::string path_;
};

/// Kills the stream's leader, and starts it again once another server leads.
void kill_stream_leader(embedded::NatsCluster& cluster);

void restart_in_turn(embedded::NatsCluster& cluster);

}  // namespace quadrille::support
