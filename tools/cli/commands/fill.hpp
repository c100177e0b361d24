#pragma once

#include "cli/commands/person.hpp"
#include "replay/traffic/sources.hpp"

namespace quadrille::tool {

/// Gives a running read model the events of its publishers' event stores, which it asks at the source's NATS server,
/// and those of the archives, which may be folders. The exit code is 0 if it has applied all of them, and otherwise 1.
[[nodiscard]] int fill_read_model(const traffic::Source& source, const std::string& participant,
                                  const std::vector<std::filesystem::path>& archives, const Person& person);

}  // namespace quadrille::tool
