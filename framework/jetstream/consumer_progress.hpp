#pragma once

#include "jetstream/connection.hpp"
#include "ports/broker.hpp"

#include <nlohmann/json_fwd.hpp>

#include <functional>
#include <span>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// Reads a reply to CONSUMER.INFO.
[[nodiscard]] ConsumerProgress progress_in(const nlohmann::json& info);

/// Throws Error(retry) if the server does not describe the stream.
[[nodiscard]] std::uint64_t last_sequence_of(Connection& connection, const std::string& stream);

/// Broker::progress: all durables are asked for at once.
[[nodiscard]] std::vector<ConsumerProgress> consumer_progress(Connection& connection, std::span<const std::string> consumers, const std::function<std::string(const std::string&)>& stream_of);

}  // namespace quadrille::jetstream
