#pragma once

#include "support/places.hpp"

#include <filesystem>
#include <string>

namespace quadrille {

/// The shell command that builds a GoogleTest against the libraries of this build.
inline std::string compile_command(const std::string& inputs, const std::string& program) {
  std::string flags;
  for (const auto* include : {"framework/include", "tests/support/shop", "tests"})
    flags += " -I" + (root() / include).string();
  const auto build = build_folder();
  for (const auto* folder : {"contracts/generated", "tests/contracts/generated"})
    flags += " -I" + (build / folder).string();
  std::string libraries;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(build)) {
    const auto name = entry.path().filename().string();
    if (entry.path().lexically_relative(build).string().contains("released")) continue;  // of other programs
    if (name.starts_with("lib") && name.ends_with(".a") && name.find("framework.a") == std::string::npos &&
        name.find("fuzz") == std::string::npos)  // one has everything, the other a main() of its own
      libraries += " " + entry.path().string();
  }
  auto toolchain = project_toolchain();
  toolchain["LDFLAGS"] +=
      " -fuse-ld=bfd";  // mold would take inline functions from libraries that the test does not use
  return toolchain["CXX"] + " " + toolchain["CXXFLAGS"] + flags + " " + toolchain["LDFLAGS"] + " " + inputs + " -o " +
         program + " -Wl,--start-group" + libraries +
         " -Wl,--end-group $(pkg-config --libs protobuf uuid openssl spdlog fmt prometheus-cpp-core libcurl zlib) "
         "-lgtest -lgtest_main -lpthread";
}

}  // namespace quadrille
