#pragma once

#include <filesystem>

namespace quadrille {

/// Removes what is there, with everything in it, at its end: also where the program is ended by Ctrl-C, SIGTERM, a
/// terminal that hangs up or a reader that has gone away.
class TemporaryPath {
 public:
  explicit TemporaryPath(std::filesystem::path path);
  ~TemporaryPath();
  TemporaryPath(const TemporaryPath&) = delete;
  TemporaryPath& operator=(const TemporaryPath&) = delete;

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

}  // namespace quadrille
