#pragma once

#include <filesystem>
#include <set>
#include <string>

namespace quadrille::migrate {

struct MigrationFile {
  std::string sql;       ///< to run: UTF-8 with LF, and with empty lines in place of a down part
  std::string checksum;  ///< to record
  /// The checksums that the same text has with other line endings, and its own.
  std::set<std::string> equal_checksums;
  bool only_reverts = false;  ///< NAME.down.sql, which is never run
};

/// Throws Error(stop) if the file cannot be read.
[[nodiscard]] MigrationFile read_migration(const std::filesystem::path& file);

}  // namespace quadrille::migrate
