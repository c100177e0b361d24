#include "contract/topology.hpp"

#include "core/subject.hpp"

namespace quadrille::contract {

Topology topology_of(const Participant& participant, Layout layout) {
  Topology topology{.layout = layout};
  for (const auto& context : participant.hears)
    for (std::uint32_t lane = 0; lane < layout.partitions; ++lane) {
      ConsumerSpec consumer;
      consumer.name = consumer_name(participant.name, context, lane);
      consumer.filter = lane_filter(lane, context);
      consumer.from_beginning = participant.from_beginning;
      consumer.ack_wait = usual_ack_wait;
      if (layout == initial_layout) {
        consumer.filter = for_all_lanes(consumer.filter);
        consumer.max_ack_pending *= lane_count;
      }
      topology.consumers.push_back(std::move(consumer));
    }
  return topology;
}

Topology topology_of(const Participant& participant, Layout layout, const FilterOf& filter_of, Layout if_new) {
  if (layout != initial_layout) return topology_of(participant, layout);
  if (participant.external) if_new = {};
  bool exists = false;
  bool is_partitioned = false;
  for (const auto& context : participant.hears) {
    const auto first = filter_of(consumer_name(participant.name, context, 0));
    exists |= !first.empty();
    is_partitioned |=
        first == lane_filter(0, context) || !filter_of(consumer_name(participant.name, context, 1)).empty();
  }
  auto topology = topology_of(participant, is_partitioned ? Layout{} : exists ? layout : if_new);
  topology.layout = layout;
  return topology;
}

}  // namespace quadrille::contract
