#pragma once

#include <filesystem>
#include <string>
#include <vector>

/// Where .proto files are and what they are called.
namespace quadrille::checker {

/// Every .proto file of folders and files, absolute, each once, in order. Throws std::runtime_error when a path is not
/// there or none of them holds any.
[[nodiscard]] std::vector<std::filesystem::path> proto_files(const std::vector<std::filesystem::path>& paths);

/// Absolute, without dots and without a trailing slash.
[[nodiscard]] std::filesystem::path normal_path(const std::filesystem::path& path);

/// Whether `path` is `folder` or lies below it. Both are normal paths.
[[nodiscard]] bool is_within(const std::filesystem::path& path, const std::filesystem::path& folder);

/// False also where the path cannot be examined.
[[nodiscard]] bool is_file(const std::filesystem::path& path);

/// Whether protoc accepts the name in an import: relative, without backslashes, "." and "..".
[[nodiscard]] bool is_import_name(const std::string& name);

[[nodiscard]] bool is_descriptor_set(const std::filesystem::path& path);

/// An import that we or protobuf bring along.
[[nodiscard]] bool is_brought_along(const std::string& name);

/// As a person in the current folder would name the file.
[[nodiscard]] std::string display_name(const std::filesystem::path& file);

}  // namespace quadrille::checker
