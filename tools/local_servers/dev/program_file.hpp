#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace quadrille::dev {

/// Tells the builds of one program file apart.
struct ProgramVersion {
  std::uint64_t inode = 0;
  std::int64_t size = 0;
  std::int64_t modified_ns = 0;

  bool operator==(const ProgramVersion&) const = default;
};

/// Empty while the file is missing, not executable or open for writing, as it is during a link or a copy.
[[nodiscard]] std::optional<ProgramVersion> finished_version(const std::filesystem::path& program);

}  // namespace quadrille::dev
