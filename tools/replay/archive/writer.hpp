#pragma once

#include "core/event.hpp"
#include "replay/archive/format.hpp"
#include "replay/archive/index_runs.hpp"
#include "support/temporary/output_file.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <unordered_set>
#include <vector>

namespace quadrille::archive {

/// Writes an archive, which only its owner can read. Memory does not grow with the events but for twelve bytes a frame.
/// Used by one thread.
class Writer {
 public:
  /// Throws std::runtime_error where the file cannot be written, and where it is there already.
  Writer(const std::filesystem::path& file, casefile::v1::ArchiveHeader header);
  void add(const Event& event);
  struct Written {
    std::uint64_t events = 0;
    std::uint64_t sagas = 0;
    std::uint64_t streams = 0;
    std::uint64_t bytes = 0;     ///< of the file
    std::uint64_t unpacked = 0;  ///< of the records in it
  };
  Written finish();

 private:
  void end_frame();
  void write_index();
  void write(const std::string& frame, std::size_t unpacked);

  OutputFile output_;
  Packer packer_;
  IndexRuns index_;
  casefile::v1::Directory directory_;
  std::string frame_;
  casefile::v1::Directory::Frame about_;
  std::unordered_set<std::uint64_t> in_frame_;
  std::string seek_table_;
  std::uint32_t frames_ = 0;
  Written written_;
};

}  // namespace quadrille::archive
