#pragma once

#include "core/event.hpp"
#include "quadrille/casefile/v1/archive.pb.h"
#include "replay/archive/archive.hpp"

#include <filesystem>
#include <vector>

namespace quadrille::lifecycle {

/// Writes a new archive, syncs it to disk, and reads it back. Throws std::runtime_error unless it is intact and holds
/// exactly these events.
void write_verified(const std::filesystem::path& file, const casefile::v1::ArchiveHeader& header,
                    const std::vector<const Event*>& events);

/// Replaces `file`, from which `old` was opened, with an archive of its changed events. The file keeps its content
/// until the new one is on disk and reads back intact.
void replace_verified(const std::filesystem::path& file, const archive::Archive& old,
                      const std::function<Event(Event)>& change);

}  // namespace quadrille::lifecycle
