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
#include <regex>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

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

/// The flag or argument that a line of Markdown describes, in backquotes. Empty for any other line.
std::string name_in(const std::string& line) {
  static const std::regex item("^- (`(-., )?[^ ,`]+)");
  std::smatch found;
  return std::regex_search(line, found, item) ? found.str(1) + "`" : "";
}

/// For an option of a NATS login, "nats" or the prefix that it has for a second server. Otherwise empty.
std::string login_in(const std::string& line) {
  static const std::regex option(
      R"(^- `--(?:(nats|contracts|target)-)?(user|password-file|domain|inbox-prefix|credentials|nkey|tls-).* Environment: )");
  std::smatch found;
  if (!std::regex_search(line, found, option)) return "";
  return found[1].matched ? found.str(1) : "nats";
}

std::string link_to(const std::string& heading) {
  return "[" + heading.substr(heading.find_first_of(" -") + 1) + "](#" + std::regex_replace(heading, std::regex(" "), "-") + ")";
}

/// Removes what each command's own page needs, but a page of all commands would repeat.
std::string without_page_frames(std::string text) {
  const std::vector<std::pair<const char*, const char*>> edits{
      {R"(\n```text\n[^\n]* \[OPTIONS\][^\n]*\n```\n)", ""},
      {R"(\n- `-h, --help`[^\n]*)", ""},
      {R"(\n### Exit status\n\n0 success, 1 findings, 2 the command failed\.\n)", ""},
      {R"(### Exit status\n\n)", "Exit status: "},
      {R"(- `(quadrille-([a-z-]+))`: [^\n]*)", "[$2](#$1)"},
      {R"(\)\n\[)", "),\n["},
      {R"(\}`: [a-z, ]+ or [a-z]+\. Default:)", "}`: Default:"},  // the text only repeats the choices
      {"Not together with", "Excludes"},
      {R"(\n\n\n+)", "\n\n"}};
  for (const auto& [pattern, replacement] : edits) text = std::regex_replace(text, std::regex(pattern), replacement);
  const std::regex exclusions(R"((Excludes [^.]+)\. Excludes )");
  while (std::regex_search(text, exclusions)) text = std::regex_replace(text, exclusions, "$1, ");
  return text;
}

/// An optional flag's most frequent description, if several commands share it. The key is the flag.
std::map<std::string, std::string> common_options(const std::vector<std::string>& lines) {
  constexpr int several = 3;
  std::map<std::string, int> uses;
  for (const auto& line : lines) ++uses[line];
  std::map<std::string, std::string> common;
  for (const auto& [line, count] : uses) {
    const auto flag = name_in(line);
    if (!flag.starts_with("`-") || !login_in(line).empty()) continue;
    if (count < several || line.find(" Required.") != std::string::npos) continue;
    if (!common.contains(flag) || count > uses.at(common.at(flag))) common[flag] = line;
  }
  return common;
}

/// Joins the pages of all commands. Each option is described once, and other commands link to that place.
std::string as_one_page(const std::string& markdown) {
  constexpr std::size_t short_line = 80;  // a link would be no shorter
  std::vector<std::string> lines;
  std::istringstream input(without_page_frames(markdown) + "\n");
  for (std::string line; std::getline(input, line);) lines.push_back(line);
  const auto common = common_options(lines);
  std::map<std::string, std::string> described_in;  // the heading, by line
  std::map<std::string, std::string> references;    // of the current command: the names, by link
  std::set<std::string> login_options;
  std::string heading;
  std::string page =
      "Every command takes `-h` and `--help`. Unless its section says otherwise, it exits with 0 on success, 1 on "
      "findings and 2 if it has failed.\n\n";
  for (const auto& line : lines) {
    if (line.starts_with("##")) heading = line.substr(line.find(' ') + 1);
    const auto name = name_in(line);
    const auto refer = [&](const std::string& link, const std::string& text) {
      auto& names = references[link];
      if (names.find(text) == std::string::npos) names += (names.empty() ? "" : ", ") + text;
    };
    if (const auto login = login_in(line); !login.empty()) {
      if (login == "nats") login_options.insert(line);
      refer("[Common options](#common-options)",
            "[NATS login](#nats-login)" + (login == "nats" ? "" : " as `--" + login + "-*`"));
    } else if (common.contains(name) && common.at(name) == line) {
      refer("[Common options](#common-options)", name);
    } else if (!name.empty() && line.size() > short_line && !described_in.emplace(line, heading).second) {
      refer("As in " + link_to(described_in.at(line)), name);
    } else {
      if (line.empty())
        for (const auto& [link, names] : std::exchange(references, {})) page += "- " + link + ": " + names + ".\n";
      page += line + "\n";
    }
  }
  page += "## Common options\n\n";
  for (const auto& [flag, line] : common) page += line + "\n";
  page +=
      "\n## NATS login\n\nFor the server that holds the contracts, or the target of `republish`, the options are "
      "called `--contracts-user`, `--target-tls-ca` and so on. They read the same variables.\n\n";
  for (const auto& line : login_options) page += line + "\n";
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
  if (options.folder.empty()) std::cout << (format == runtime::ManualFormat::markdown ? as_one_page(all) : all);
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
