#include "jetstream/config.hpp"

#include "jetstream/consumer_begin.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdint>

namespace quadrille::jetstream {
namespace {

std::int64_t nanoseconds(std::chrono::nanoseconds span) { return span.count(); }

}  // namespace

nlohmann::json stream_config(const Topology& topology) {
  nlohmann::json config{{"name", topology.stream},
                        {"subjects", topology.subjects},
                        {"retention", "limits"},
                        {"storage", "file"},
                        {"num_replicas", topology.replicas},
                        {"discard", "new"},
                        {"max_age", nanoseconds(topology.max_age)},
                        {"duplicate_window", nanoseconds(topology.duplicate_window)},
                        {"allow_direct", true},
                        {"deny_delete", true}};
  const auto& layout = topology.layout;
  if (layout != Layout{}) config["description"] = layout.text();
  if (layout.streams == 1) return config;
  config.erase("subjects");
  for (std::uint32_t shard = 0; shard < layout.streams; ++shard)
    config["sources"][shard]["name"] = layout.stream_of(shard, topology.stream);
  return config;
}

nlohmann::json shard_config(const Topology& topology, std::uint32_t shard) {
  auto config = stream_config(topology);
  config.erase("sources");
  config.erase("description");
  config["name"] = topology.layout.stream_of(shard, topology.stream);
  config["subjects"] = topology.layout.subjects_of(shard);
  return config;
}

/// A bucket as JetStream's clients make it, so that they can read it.
nlohmann::json bucket_config(const Topology& topology) {
  return {{"name", "KV_" + topology.registry},
          {"subjects", nlohmann::json::array({bucket_subject(topology.registry, ">")})},
          {"retention", "limits"},
          {"storage", "file"},
          {"num_replicas", topology.replicas},
          {"discard", "new"},
          {"max_msgs_per_subject", 1},
          {"max_age", nanoseconds(topology.registry_age)},
          {"duplicate_window", nanoseconds(std::chrono::minutes(2))},
          {"allow_direct", true},
          {"allow_rollup_hdrs", false},  // with that header one participant could remove what the others have said
          {"deny_delete", true}};
}

nlohmann::json consumer_config(const ConsumerSpec& consumer) {
  return {{"durable_name", consumer.name},
          {"deliver_policy", consumer.from_beginning ? "all" : "new"},
          {"ack_policy", "explicit"},
          {"ack_wait", nanoseconds(consumer.ack_wait)},
          {"max_deliver", -1},
          {"max_ack_pending", consumer.max_ack_pending},
          {"filter_subject", consumer.filter},
          {"replay_policy", "instant"}};
}

nlohmann::json accepted_config(const ConsumerSpec& consumer, const nlohmann::json& found) {
  auto config = consumer_config(consumer);
  if (consumer.filter.starts_with("evt.0.") && found.value("filter_subject", "") == for_all_lanes(consumer.filter)) {
    config.erase("filter_subject");
    config.erase("max_ack_pending");
  }
  return config;
}

nlohmann::json narrowed_config(const nlohmann::json& info, std::uint32_t lane) {
  auto config = info.at("config");
  auto filter = config.value("filter_subject", "");
  config["filter_subject"] = filter.replace(filter.find('*'), 1, std::to_string(lane));
  config["max_ack_pending"] = std::min(config.value("max_ack_pending", INT64_MAX), ConsumerSpec{}.max_ack_pending);
  config["description"] = began_description(where_it_began(info));
  return config;
}

nlohmann::json divided_config(const nlohmann::json& info, std::uint32_t lane) {
  auto config = narrowed_config(info, lane);
  const auto name = info.value("name", "");
  config.merge_patch({{"durable_name", name.substr(0, name.size() - 1) + std::to_string(lane)},
                      {"name", nullptr},
                      {"metadata", nullptr}});
  if (const auto handled = info.value("/ack_floor/stream_seq"_json_pointer, 0ULL); handled > 0) {
    config.erase("opt_start_time");
    config.update(begin_at("message " + std::to_string(handled + 1)));
  } else if (config["deliver_policy"] == "new") {
    config.update(begin_at(where_it_began(info)));
  }
  return config;
}

}  // namespace quadrille::jetstream
