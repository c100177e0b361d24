#include "operations/recover/topology_repair.hpp"

namespace quadrille::recover {
namespace {

std::size_t check_consumers(const Deployment& deployment, const jetstream::StreamState& stream) {
  const auto& admin = deployment.admin;
  const auto consumers = admin.consumers(deployment.topology, stream.name);
  const auto last = admin.stream(deployment.topology, stream.name).value_or(stream).last;
  std::size_t faults = 0;
  for (const auto& consumer : consumers) {
    const auto fault = !consumer.exists                     ? "is missing"
                       : consumer.progress.delivered > last ? "is past the end of " + stream.name
                       : !consumer.drift.text.empty()       ? "has " + consumer.drift.text
                                                            : "";
    if (fault.empty()) continue;
    ++faults;
    deployment.print_once("consumer " + consumer.spec.name + " " + fault);
    // The comparison with the inbox rewinds it further if it has skipped messages.
    if (consumer.exists && deployment.options.apply)
      admin.rewind(stream, consumer,
                   deployment.databases.contains(consumer.spec.name.substr(0, consumer.spec.name.find('-')))
                       ? consumer.progress.ack_floor + 1
                       : 1);
  }
  return faults;
}

}  // namespace

std::size_t check_topology(const Deployment& deployment) {
  std::size_t faults = 0;
  for (const auto& name : deployment.streams()) {
    const auto stream = deployment.admin.stream(deployment.topology, name);
    if (!stream || !stream->drift.text.empty()) {
      ++faults;
      deployment.print_once("stream " + name + (stream ? " has " + stream->drift.text : " is missing"));
      if (deployment.options.apply) deployment.admin.reconfigure(deployment.topology, name);
    }
    if (stream) faults += check_consumers(deployment, *stream);
  }
  if (deployment.options.apply) deployment.admin.create_missing(deployment.topology);
  if (deployment.options.apply && faults > 0)
    deployment.print_once("recreated or corrected these streams and consumers");
  return faults;
}

}  // namespace quadrille::recover
