#pragma once

#include <filesystem>
#include <map>
#include <string>

/// Where a test finds what it needs, whichever folder it runs in.
namespace quadrille {

/// Of the source tree.
[[nodiscard]] std::filesystem::path root();

/// The built programs, this test among them.
[[nodiscard]] std::filesystem::path binaries();

/// The build that this test belongs to.
[[nodiscard]] std::filesystem::path build_folder();

/// CXX, CXXFLAGS and LDFLAGS for a project that a test builds; see ProjectToolchain.cmake.
[[nodiscard]] std::map<std::string, std::string> project_toolchain();

/// All of a file; empty where there is none.
[[nodiscard]] std::string content(const std::filesystem::path& file);

}  // namespace quadrille
