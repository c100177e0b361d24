#include "cli/commands/project_defaults.hpp"

#include "local_servers/dev/saved_settings.hpp"
#include "scaffold/project.hpp"
#include "support/terminal/table.hpp"

#include <iostream>
#include <optional>
#include <set>
#include <sys/stat.h>
#include <unistd.h>

namespace quadrille::tool {
namespace {

std::optional<scaffold::Project> current_project(const std::filesystem::path& folder = ".") {
  try {
    return scaffold::Project::find(folder);
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
}

/// Another user can make a shared folder above the working folder look like a project.
bool is_own_file(const std::filesystem::path& file) {
  struct stat status{};
  return ::lstat(file.c_str(), &status) == 0 && status.st_uid == ::geteuid();
}

void note_choice(const std::string& choice) {
  static std::set<std::string> noted;
  if (noted.insert(choice).second) std::cerr << terminal::printable("note: using " + choice) << "\n";
}

}  // namespace

std::vector<std::filesystem::path> project_contracts() {
  const auto project = current_project();
  if (!project) return {};
  const auto folder = std::filesystem::proximate(project->root() / "contracts");
  note_choice("the contracts in " + folder.string() + "/");
  return {folder};
}

std::string project_nats_url() {
  const auto project = current_project();
  if (!project || !is_own_file(project->root() / ".dev")) return {};
  auto url = dev::running_nats_url(project->root() / ".dev");
  note_choice(url.empty() ? "no `quadrille dev`, because it is stopped; start it with `quadrille dev run --project .`"
                          : "the running `quadrille dev` at " + url);
  return url;
}

void use_project_tracker(std::string& url, std::string& token_file) {
  const auto project = current_project();
  if (!project || !is_own_file(project->root() / ".dev")) return;
  const auto running = dev::running_tracker_url(project->root() / ".dev");
  note_choice(running.empty() ? url +
                                    ", because the project's tracker is stopped; start it with `quadrille dev run "
                                    "--project .`"
                              : "the tracker of the running `quadrille dev` at " + running);
  if (running.empty()) return;
  url = running;
  if (token_file.empty()) token_file = project->root() / ".dev" / "tracker-token";
}

std::vector<cases::Program> project_programs() {
  std::vector<cases::Program> programs;
  const auto project = current_project();
  if (!project || !is_own_file(project->root() / "build")) return programs;
  for (const auto& name : project->participants()) {
    if (!is_own_file(project->program(name))) continue;
    programs.push_back({.participant = name, .path = project->program(name)});
    note_choice("the program " + std::filesystem::proximate(project->program(name)).string());
  }
  return programs;
}

std::filesystem::path project_test_folder() {
  const auto project = current_project();
  return project ? std::filesystem::proximate(project->root() / "services") : std::filesystem::path();
}

std::pair<std::filesystem::path, std::string> project_root_and_name(const std::filesystem::path& folder) {
  const auto root = std::filesystem::canonical(folder);
  if (is_directory(root / "contracts") || is_directory(root / "production")) {
    const auto project = current_project(root);
    return {root, project && project->root() == root ? project->name() : root.filename().string()};
  }
  const auto project = scaffold::Project::find(root);
  return {project.root(), project.name()};
}

}  // namespace quadrille::tool
