#include "checker/asyncapi/names.hpp"

#include "core/text_file.hpp"
#include "core/utf8.hpp"

#include <algorithm>
#include <regex>

namespace quadrille::asyncapi {
namespace {

bool has_only(const std::set<std::string>& words, const std::string& name) {
  return std::ranges::all_of(split_words(name), [&](const std::string& word) { return words.contains(word); });
}

bool is_default_title(const std::string& title) {
  static const std::set<std::string> words{"api",     "app",        "application", "async", "asyncapi", "default",
                                           "example", "fast",       "faststream",  "kafka", "my",       "propan",
                                           "service", "springwolf", "stream",      "title", "untitled"};
  return has_only(words, title);
}

/// The last part of a path that says more than "docs" or "asyncapi".
std::string telling_part(const std::filesystem::path& path) {
  static const std::set<std::string> words{
      "api",   "async", "asyncapi", "build",     "catalog", "contracts", "doc",  "docs",  "domains", "generated",
      "index", "main",  "public",   "resources", "schema",  "services",  "spec", "specs", "src",     "static"};
  std::string name;
  for (const auto& part : std::filesystem::absolute(path).lexically_normal())
    if (!has_only(words, part.string())) name = to_text(part.string());
  return name;
}

std::string catalog_title(const std::filesystem::path& settings) try {
  static const std::regex title(R"(\n {0,4}\t?title: *['"`]([^'"`\n]{1,100})['"`])");
  const auto text = read_text_file(settings, 1);
  std::smatch found;
  return std::regex_search(text, found, title) && found[1] != "EventCatalog" ? to_text(found.str(1)) : "";
} catch (const std::runtime_error&) {
  return "";
}

}  // namespace

void replace_default_titles(std::vector<Source>& sources) {
  std::map<std::string, std::vector<Source*>> by_title;
  for (auto& source : sources)
    if (!source.is_observed()) by_title[source.service].push_back(&source);
  for (const auto& [title, sharing] : by_title) {
    if (!is_default_title(title)) continue;
    std::map<Source*, std::string> names;
    std::set<std::string> distinct;
    for (auto* source : sharing) {
      const auto& file = source->root.file->path;
      distinct.insert(names[source] = first_text({telling_part(file.parent_path() / file.stem()), title}));
    }
    if (distinct.size() == 1) continue;
    for (const auto& [source, name] : names) source->service = name;
  }
}

std::string system_name(const FoundInput& found) {
  if (found.catalogs.size() == 1)
    if (auto title = catalog_title(found.catalogs.front()); !title.empty()) return title;
  auto files = found.pages;
  for (const auto& document : found.documents) files.push_back(document.file);
  std::set<std::filesystem::path> folders;
  for (const auto& file : files) folders.insert(std::filesystem::absolute(file).lexically_normal().parent_path());
  if (folders.empty()) return "";
  const auto& first = *folders.begin();
  const auto& last = *folders.rbegin();
  const auto end = std::mismatch(first.begin(), first.end(), last.begin(), last.end()).first;
  std::filesystem::path common;
  for (auto part = first.begin(); part != end; ++part) common /= *part;
  return telling_part(common);
}

}  // namespace quadrille::asyncapi
