#pragma once

#include "operations/recover/recover.hpp"
#include "quadrille/casefile/v1/archive.pb.h"

#include <filesystem>

namespace quadrille::lifecycle {

struct Retention {
  /// The inbox checks only events older than a week against the day of the last expiry.
  static constexpr std::chrono::days shortest{8};

  /// How long erasure can find an archived saga that has left no value in the databases.
  [[nodiscard]] std::chrono::days index_lifetime() const { return 10 * age; }

  std::chrono::days age{0};
  std::filesystem::path folder;
  casefile::v1::ArchiveHeader header;
};

/// `quadrille archive expire`. Throws Error or std::runtime_error if it cannot go on; it is safe to repeat.
void expire(const contract::Model& model, const recover::Options& options, const Retention& retention,
            std::ostream& out);

}  // namespace quadrille::lifecycle
