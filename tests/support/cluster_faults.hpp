#pragma once

#include "local_servers/embedded/nats_cluster.hpp"

/// Faults of a NATS cluster that holds stream EVT. The waits for the cluster end without an error, because
/// nats-server 2.9 and 2.10 do not always recover from a crash. See replace_if_damaged().
namespace quadrille::support {

/// Kills the stream's leader, and starts it again once another server leads.
void kill_stream_leader(embedded::NatsCluster& cluster);

void restart_in_turn(embedded::NatsCluster& cluster);

/// If the servers' own monitoring shows lasting damage, prints it and replaces the cluster with an empty one, as
/// recovery.md instructs. Returns false for a sound cluster. Call it only after all faults have ended.
bool replace_if_damaged(embedded::NatsCluster& cluster);

}  // namespace quadrille::support
