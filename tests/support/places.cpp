#include "support/places.hpp"

#include <fstream>
#include <sstream>

namespace quadrille {

std::filesystem::path root() { return QUADRILLE_SOURCE_DIR; }

std::filesystem::path binaries() {
  static const auto folder = std::filesystem::canonical("/proc/self/exe").parent_path();
  return folder;
}
namespace {
// Found out before a test goes into mounts of its own: in a chroot the link cannot be followed from there.
[[maybe_unused]] const auto known = binaries();
}  // namespace

std::filesystem::path build_folder() { return binaries().parent_path(); }

std::map<std::string, std::string> project_toolchain() {
  return {{"CMAKE_TOOLCHAIN_FILE", QUADRILLE_TOOLCHAIN_FILE},
          {"CXX", QUADRILLE_CXX},
          {"CXXFLAGS", QUADRILLE_CXXFLAGS},
          {"LDFLAGS", QUADRILLE_LDFLAGS}};
}

std::string content(const std::filesystem::path& file) {
  std::ostringstream text;
  text << std::ifstream(file, std::ios::binary).rdbuf();
  return text.str();
}

}  // namespace quadrille
