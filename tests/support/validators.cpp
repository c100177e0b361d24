#include "support/validators.hpp"

#include "core/sha256.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "support/places.hpp"

#include <cstdio>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <stdexcept>
#include <sys/file.h>
#include <unistd.h>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

std::set<fs::path> files_of(const fs::path& folder) {
  std::set<fs::path> names;
  for (const auto& entry : fs::directory_iterator(folder))
    if (entry.path().extension() == ".mjs" || entry.path().extension() == ".json")
      names.insert(entry.path().filename());
  return names;
}

/// Runs one of our scripts; its output, and whether it was content.
struct Said {
  bool good = false;
  std::string output;
};

Said node(std::vector<std::string> arguments) {
  const embedded::TemporaryFolder folder;
  const auto output = folder.path() / "said";
  arguments[0] = (validators() / arguments[0]).string();
  arguments.insert(arguments.begin(), "node");
  embedded::ChildProcess process({.arguments = std::move(arguments), .output = output});
  const bool good = process.wait(std::chrono::minutes(1)) == 0;
  return {good, content(output)};
}

}  // namespace

fs::path node_package(const std::string& name) {
  const auto source = root() / "tests" / name;
  const auto files = files_of(source);
  std::string everything;
  for (const auto& file : files) everything += content(source / file);
  // Named by what is in it: a changed list of packages is installed anew.
  const auto folder = binaries().parent_path() / (name + "-" + sha256(everything).substr(0, 12));
  if (fs::exists(folder)) return folder;
  // One test installs while the others wait. The lock is released when the file is closed.
  const std::unique_ptr<FILE, int (*)(FILE*)> lock(std::fopen((folder.string() + ".lock").c_str(), "we"), std::fclose);
  if (lock) flock(fileno(lock.get()), LOCK_EX);
  if (fs::exists(folder)) return folder;
  const fs::path own = folder.string() + "-" + std::to_string(::getpid());
  fs::create_directories(own);
  for (const auto& file : files) fs::copy(source / file, own / file);
  embedded::ChildProcess npm(
      {.arguments = {"npm", "install", "--no-audit", "--no-fund", "--no-package-lock", "--prefer-offline"},
       .output = own / "npm.log",
       .directory = own});
  if (npm.wait(std::chrono::minutes(5)) != 0) {
    const auto log = content(own / "npm.log");
    fs::remove_all(own);
    throw std::runtime_error("npm install failed:\n" + log);
  }
  std::error_code taken;
  fs::rename(own, folder, taken);
  if (taken) fs::remove_all(own);
  return folder;
}

fs::path validators() { return node_package("support/validators"); }

std::string complaints(const std::string& kind, const std::vector<fs::path>& files) {
  std::vector<std::string> arguments{"validate.mjs", kind};
  for (const auto& file : files) arguments.push_back(file.string());
  const auto said = node(std::move(arguments));
  return said.good ? "" : said.output;
}

std::string yaml_to_json(const fs::path& file) {
  const auto said = node({"to_json.mjs", file.string()});
  if (!said.good) throw std::runtime_error(file.string() + ": " + said.output);
  return said.output;
}

}  // namespace quadrille
