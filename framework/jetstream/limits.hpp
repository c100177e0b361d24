#pragma once

#include "jetstream/server_api.hpp"

#include <nlohmann/json_fwd.hpp>

/// The limits of a NATS server and account. An account announces its own; a server names them only when it refuses.
namespace quadrille::jetstream {

/// Sends a request to a subject below `$JS.API.` and returns the reply, also if that is an error.
using ApiCall = std::function<nlohmann::json(const std::string& subject, const nlohmann::json& body)>;

/// Like `call`, but fits the configuration of a stream or consumer to each limit that the server refuses it for.
/// It changes nothing that would discard events. `streams` is the number of streams that share the partitions.
nlohmann::json call_within_limits(const ApiCall& call, const std::string& subject, nlohmann::json body,
                                  std::uint32_t streams = 1);

/// True if the value that was found may result from that fitting.
[[nodiscard]] bool is_lowered_to_limit(const std::string& field, const nlohmann::json& wanted,
                                       const nlohmann::json& found);

/// The end of an error message if this JetStream error code stands for a limit, and otherwise empty.
[[nodiscard]] std::string limit_advice(int error_code);

/// Names an announced limit that leaves no room for the missing streams and consumers. Empty if none is known.
[[nodiscard]] std::string exceeded_limit(const ServerApi& api, const Topology& topology);

}  // namespace quadrille::jetstream
