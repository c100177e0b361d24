#pragma once

#include <filesystem>
#include <vector>

namespace quadrille::checker {

/// The folders that buf.yaml (v1beta1, v1, v2) and buf.work.yaml files declare, as absolute paths.
struct BufWorkspace {
  std::vector<std::filesystem::path> modules;
  std::vector<std::filesystem::path> excludes;
};

/// Reads the buf files in the folders above `protos`, up to the root of their Git repository. Throws
/// std::runtime_error with file and line for an invalid one.
[[nodiscard]] BufWorkspace find_buf_workspace(const std::vector<std::filesystem::path>& protos);

}  // namespace quadrille::checker
