#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille::asyncapi {

/// What was read, what was left out, and how it was interpreted.
struct Account {
  std::vector<std::string> caption;      ///< short sentences for under a picture
  std::vector<std::string> notes;        ///< for standard error, with paths and remedies
  std::vector<std::string> unread = {};  ///< streams and catalogs that should have been read

  /// Adds "Left out: WHAT (NAMES)." to the caption, and the same with the reason to the notes.
  void leave_out(const std::string& what, const std::vector<std::string>& names, const std::string& reason);
  void leave_out_files(const std::string& what, const std::vector<std::filesystem::path>& files,
                       const std::string& reason);
};

/// "1 stream", "2 streams"
[[nodiscard]] std::string count_of(std::size_t count, const std::string& noun);

/// "a, b and 3 more", with as many names as fit into about `max_bytes`, and at least one.
[[nodiscard]] std::string some_of(const std::vector<std::string>& names, std::size_t max_bytes);

/// The files for a caption. A name such as index.md comes with its folder.
[[nodiscard]] std::string some_files(const std::vector<std::filesystem::path>& files);

}  // namespace quadrille::asyncapi
