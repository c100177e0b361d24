#pragma once

#include "core/event.hpp"
#include "quadrille/casefile/v1/archive.pb.h"

#include <filesystem>
#include <vector>

namespace quadrille::lifecycle {

/// Writes a new archive, syncs it to disk, and reads it back. Throws std::runtime_error unless it is intact and holds
/// exactly these events.
void write_verified(const std::filesystem::path& file, const casefile::v1::ArchiveHeader& header,
                    const std::vector<const Event*>& events);

}  // namespace quadrille::lifecycle
