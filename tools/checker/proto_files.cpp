#include "checker/proto_files.hpp"

#include "core/lower_case.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>

namespace quadrille::checker {

namespace fs = std::filesystem;

namespace {

bool has_proto_extension(const fs::path& path) { return lower_case(path.extension().string()) == ".proto"; }

/// macOS leaves ._NAME beside a file, and Emacs .#NAME.
bool is_proto_source(const fs::directory_entry& entry) {
  const auto name = entry.path().filename().string();
  return has_proto_extension(entry.path()) && !name.starts_with("._") && !name.starts_with(".#") &&
         !entry.is_directory();
}

}  // namespace

std::vector<fs::path> proto_files(const std::vector<fs::path>& paths) {
  std::set<fs::path> files;
  for (const auto& path : paths) {
    if (!fs::exists(path)) throw std::runtime_error(path.string() + ": no such file or folder");
    if (!fs::is_directory(path)) {
      if (!has_proto_extension(path))
        throw std::runtime_error(path.string() +
                                 " is neither a folder, a .proto file, nor a descriptor set (.binpb, .pb, .desc)");
      files.insert(fs::absolute(path).lexically_normal());
      continue;
    }
    for (const auto& entry : fs::recursive_directory_iterator(path))
      if (is_proto_source(entry)) files.insert(normal_path(entry.path()));
  }
  if (files.empty()) throw std::runtime_error("no .proto file in " + paths.front().string());
  return {files.begin(), files.end()};
}

fs::path normal_path(const fs::path& path) {
  const auto normal = fs::absolute(path).lexically_normal();
  return normal.has_filename() ? normal : normal.parent_path();
}

bool is_within(const fs::path& path, const fs::path& folder) {
  return std::mismatch(folder.begin(), folder.end(), path.begin(), path.end()).first == folder.end();
}

bool is_file(const fs::path& path) {
  std::error_code ignored;
  return fs::is_regular_file(path, ignored);
}

bool is_import_name(const std::string& name) {
  const auto enclosed = "/" + name + "/";
  for (const auto* forbidden : {"//", "/./", "/../", "\\"})
    if (enclosed.find(forbidden) != std::string::npos) return false;
  return true;
}

bool is_descriptor_set(const fs::path& path) {
  const auto extension = lower_case(path.extension().string());
  return extension == ".binpb" || extension == ".pb" || extension == ".desc";
}

bool is_brought_along(const std::string& name) {
  return name.starts_with("google/protobuf/") || name.starts_with("quadrille/v1/");
}

std::string display_name(const fs::path& file) {
  const auto relative = file.lexically_relative(fs::current_path());
  return relative.empty() || *relative.begin() == ".." ? file.string() : relative.string();
}

}  // namespace quadrille::checker
