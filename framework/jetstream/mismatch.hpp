#pragma once

#include "ports/broker.hpp"

#include <nlohmann/json_fwd.hpp>

#include <optional>

/// Why a participant and `quadrille deploy` refuse what a server has. `quadrille check --server` reports the same.
namespace quadrille::jetstream {

struct Mismatch {
  std::string problem;
  std::string remedy;
};

/// `wanted` and `found` are configurations.
[[nodiscard]] std::optional<Mismatch> stream_mismatch(nlohmann::json wanted, nlohmann::json found);
[[nodiscard]] std::optional<Mismatch> consumer_mismatch(const std::string& stream, const ConsumerSpec& consumer,
                                                        const nlohmann::json& found);
/// `retentions` has the retention policy of each stream that stores some of these external subjects.
[[nodiscard]] std::optional<Mismatch> external_mismatch(const std::string& filter,
                                                        const std::map<std::string, std::string>& retentions);
/// Takes the description of `EVT`.
[[nodiscard]] std::optional<Mismatch> unfinished_repartitioning(const std::string& description);

}  // namespace quadrille::jetstream
