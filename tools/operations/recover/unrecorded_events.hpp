#pragma once

#include "operations/recover/erased_sagas.hpp"

namespace quadrille::recover {

/// The events in the streams and archives that their participant's database lacks, by participant.
/// Adds the erasures that the streams and archives record.
[[nodiscard]] std::map<std::string, std::vector<Event>> find_unrecorded(const Deployment& deployment,
                                                                        erasure::Decisions& erasures);

}  // namespace quadrille::recover
