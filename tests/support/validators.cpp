#include "support/validators.hpp"

#include "local_servers/embedded/child_process.hpp"
#include "support/places.hpp"

#include <stdexcept>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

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
  auto folder = root() / "build/node/tests" / name;
  if (!fs::exists(folder / "node_modules"))
    throw std::runtime_error("the npm packages of tests/" + name + " are missing; `tools/test --all` installs them");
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
