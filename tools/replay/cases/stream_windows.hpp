#pragma once

#include "replay/traffic/sources.hpp"

#include <set>

namespace quadrille::cases {

/// Reads a saga's events from short windows of the NATS stream: at the given sequences, and at the times of the
/// `stored` events. Only the stream knows publication times and duplicates.
[[nodiscard]] std::vector<Event> read_stream_windows(const traffic::Source& source, const std::string& saga_id,
                                                     const std::set<std::uint64_t>& sequences,
                                                     const std::vector<Event>& stored);

}  // namespace quadrille::cases
