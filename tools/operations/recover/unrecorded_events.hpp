#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// The events in the streams and archives that their participant's database lacks, by participant.
[[nodiscard]] std::map<std::string, std::vector<Event>> find_unrecorded(const Deployment& deployment);

}  // namespace quadrille::recover
