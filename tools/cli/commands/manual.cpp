#include "runtime/config/manual.hpp"

#include "cli/commands/commands.hpp"
#include "core/version.hpp"
#include "runtime/config/settings_file.hpp"
#include "support/data/data_folder.hpp"

#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>
#include <sstream>
#include <utility>

namespace quadrille::tool {
namespace {

struct ManualOptions {
  std::string format = "man";
  std::filesystem::path folder;
};

/// A default that depends on where the tool is, as it is where the package puts it.
std::string without_own_folders(std::string text) {
  return runtime::fill_placeholder(std::move(text), data::folder("migrations").string(),
                                   "/usr/share/quadrille/migrations");
}

/// The flag that a line of Markdown describes, in backquotes. Empty for any other line.
std::string flag_in(const std::string& line) {
  return line.starts_with("- `-") ? line.substr(2, line.find_first_of(" `", line.find("--")) - 2) + "`" : "";
}

/// Moves an optional flag's most frequent description to a last section, if several commands share it.
std::string with_common_options(const std::string& markdown) {
  constexpr int several = 3;
  std::vector<std::string> lines;
  std::map<std::string, int> uses;  // by line
  std::istringstream input(markdown + "\n");
  for (std::string line; std::getline(input, line); lines.push_back(line)) ++uses[line];
  std::map<std::string, std::string> common;  // by flag
  for (const auto& [line, count] : uses) {
    const auto flag = flag_in(line);
    if (flag.empty() || count < several || line.find(" Required.") != std::string::npos) continue;
    if (!common.contains(flag) || count > uses.at(common.at(flag))) common[flag] = line;
  }
  std::string page;
  std::string flags;
  for (const auto& line : lines) {
    if (const auto found = common.find(flag_in(line)); found != common.end() && found->second == line) {
      flags += (flags.empty() ? "" : ", ") + found->first;
      continue;
    }
    if (line.empty() && !flags.empty())
      page += "- [Common options](#common-options): " + std::exchange(flags, "") + ".\n";
    page += line + "\n";
  }
  page += "## Common options\n\n";
  for (const auto& [flag, line] : common) page += line + "\n";
  return page;
}

void run(const CLI::App& app, const ManualOptions& options) {
  const auto format = options.format == "man" ? runtime::ManualFormat::roff : runtime::ManualFormat::markdown;
  const runtime::ManualEdition edition{std::string(version()), std::string(commit_date())};
  auto pages = runtime::shown_commands(app);
  pages.insert(pages.begin(), &app);
  std::string all;
  for (const auto* page : pages) {
    const auto text = without_own_folders(runtime::manual_page(*page, format, edition));
    if (options.folder.empty()) {
      all += (page == &app ? "" : "\n") + text;
      continue;
    }
    std::filesystem::create_directories(options.folder);
    const auto file =
        options.folder / (runtime::manual_name(*page) + (format == runtime::ManualFormat::roff ? ".1" : ".md"));
    if (!(std::ofstream(file) << text)) throw std::runtime_error("cannot write " + file.string() + " (--folder)");
  }
  if (options.folder.empty()) std::cout << (format == runtime::ManualFormat::markdown ? with_common_options(all) : all);
}

}  // namespace

void add_manual(CLI::App& app, int&) {
  auto options = std::make_shared<ManualOptions>();
  auto* command = app.add_subcommand("manual",
                                     "Generate a manual page for each command from its help text.\n\n"
                                     "  quadrille manual --folder man1          pages for man(1)\n"
                                     "  quadrille manual --format markdown      a single Markdown page");
  command->add_option("--format", options->format, "man or markdown")
      ->check(CLI::IsMember({"man", "markdown"}))
      ->capture_default_str();
  command->add_option("--folder", options->folder,
                      "Write one file per command to this folder; default: standard output");
  command->callback([&app, options] { run(app, *options); });
}

}  // namespace quadrille::tool
