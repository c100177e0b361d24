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

}  // namespace quadrille::jetstream
