#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille {

/// The copy of tests/`name` that has the packages of its lock file. Throws std::runtime_error if it is missing.
[[nodiscard]] std::filesystem::path node_package(const std::string& name);

/// That of tests/support/validators: the real readers of formats that others define.
[[nodiscard]] std::filesystem::path validators();

/// What the real reader of a kind of file (tests/support/validators/validate.mjs) says of the files; empty when it
/// takes them.
[[nodiscard]] std::string complaints(const std::string& kind, const std::vector<std::filesystem::path>& files);

/// A YAML file as JSON, by a real reader of YAML. Throws std::runtime_error with what it says.
[[nodiscard]] std::string yaml_to_json(const std::filesystem::path& file);

}  // namespace quadrille
