#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace quadrille::checker {

/// The files to read and the folders that their imports are relative to. All paths are absolute.
struct SourceLayout {
  std::vector<std::filesystem::path> roots;
  std::map<std::filesystem::path, std::string> inputs;  ///< each file with its import name
};

/// Without `import_roots`, takes the roots from buf files and from the imports. Throws std::runtime_error if the paths
/// hold no .proto file, or one that is outside the given roots.
[[nodiscard]] SourceLayout find_layout(const std::vector<std::filesystem::path>& paths,
                                       const std::vector<std::filesystem::path>& import_roots);

}  // namespace quadrille::checker
