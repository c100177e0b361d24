#pragma once

#include "ports/broker.hpp"

#include <nlohmann/json_fwd.hpp>

namespace quadrille::jetstream {

/// Ends the description of `EVT` while subjects and consumers move between streams.
inline constexpr const char* layout_changing = " changing";

/// The duplicate window while `quadrille recover` empties it. Participants may start in that moment.
inline constexpr std::chrono::nanoseconds forgetting_window = std::chrono::milliseconds(101);

/// What JetStream's API is told, and has to answer, of the stream, of the registry's bucket, and of a consumer.
[[nodiscard]] nlohmann::json stream_config(const Topology& topology);
/// One of the streams that `EVT` copies from, if the layout has several.
[[nodiscard]] nlohmann::json shard_config(const Topology& topology, std::uint32_t shard);
[[nodiscard]] nlohmann::json bucket_config(const Topology& topology);
[[nodiscard]] nlohmann::json consumer_config(const ConsumerSpec& consumer);
/// The same, for a comparison with `found`. While a single partition is divided, the consumer of partition 0 still
/// reads all subjects. That only delivers events twice.
[[nodiscard]] nlohmann::json accepted_config(const ConsumerSpec& consumer, const nlohmann::json& found);

/// An update that limits a consumer of all 16 partitions to one of them. `info` is the server's report of it.
[[nodiscard]] nlohmann::json narrowed_config(const nlohmann::json& info, std::uint32_t lane);
/// A new consumer of that partition, which continues where the other one stands.
[[nodiscard]] nlohmann::json divided_config(const nlohmann::json& info, std::uint32_t lane);

}  // namespace quadrille::jetstream
