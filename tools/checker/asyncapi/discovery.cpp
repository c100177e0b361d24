#include "checker/asyncapi/discovery.hpp"

#include "core/lower_case.hpp"
#include "core/text_file.hpp"

#include <algorithm>
#include <cctype>
#include <optional>

namespace quadrille::asyncapi {
namespace {

namespace fs = std::filesystem;

bool is_yaml_or_json(const fs::path& file) {
  const auto extension = lower_case(file.extension().string());
  return extension == ".yaml" || extension == ".yml" || extension == ".json";
}

std::optional<std::string> text_if_readable(const fs::path& file) {
  constexpr std::size_t max_mib = 64;
  try {
    return read_text_file(file, max_mib);
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
}

/// Whether a file may contain the word. One that cannot be read may contain anything.
bool may_mention(const fs::path& file, std::string_view word) {
  const auto text = text_if_readable(file);
  return !text || text->find(word) != std::string::npos;
}

/// The files that may be AsyncAPI documents. A folder with Quadrille contracts has none.
std::set<fs::path> candidates_in(const fs::path& folder) {
  std::set<fs::path> files;
  for (fs::recursive_directory_iterator entry(folder, fs::directory_options::skip_permission_denied), end; entry != end;
       ++entry) {
    const auto& path = entry->path();
    const auto name = path.filename().string();
    if (name == "node_modules" || name == ".git") entry.disable_recursion_pending();
    if (std::error_code ignored; name.starts_with('.') || !entry->is_regular_file(ignored)) continue;
    if (path.extension() == ".proto" && may_mention(path, "quadrille")) return {};
    if (is_yaml_or_json(path)) files.insert(path);
  }
  std::erase_if(files, [](const fs::path& file) { return !may_mention(file, "asyncapi"); });
  return files;
}

/// Whether a file that cannot be parsed has `asyncapi: VERSION`. In YAML, an indented one belongs to something else.
bool has_version_line(const fs::path& file) {
  constexpr std::string_view key = "asyncapi";
  const auto text = text_if_readable(file).value_or("");
  for (auto at = text.find(key); at != std::string::npos; at = text.find(key, at + 1)) {
    const auto after = text.substr(at + key.size(), 12);
    const auto word = std::ranges::find_if(after, [](unsigned char c) { return std::isalnum(c) != 0 || c == '\n'; });
    if (word == after.end() || *word < '0' || *word > '9' || std::find(after.begin(), word, ':') == word) continue;
    if (is_json(file) || at < 2 || text[at - 1] == '\n' || text[at - 1] == '"') return true;
  }
  return false;
}

bool is_document(const Value& root) {
  const auto version = root["asyncapi"].text();
  return !version.empty() && (root["info"].exists() || (version.front() >= '0' && version.front() <= '9'));
}

class DocumentFinder {
 public:
  explicit DocumentFinder(Documents& documents) : documents_(documents) {}

  /// Returns whether the file is an AsyncAPI document.
  bool add(const fs::path& file, bool named) {
    try {
      const auto root = documents_.open(file);
      if (is_document(root)) {
        if (seen_.insert(root.node).second) roots.push_back(root);
        return true;
      }
      if (named || !root["asyncapi"].missing || (root["info"].exists() && root["channels"].exists()))
        root["asyncapi"].fail("expected an AsyncAPI version, such as asyncapi: 3.0.0");
    } catch (const InputError& error) {
      if (std::error_code ignored; !fs::is_regular_file(file, ignored) || has_version_line(file)) throw;
      if (named && !first_problem) first_problem = error;
      documents_.report(skipped_file, checker::Severity::warning, {file.string(), std::max(error.location.line, 1), 1},
                        file.filename().string(), "this file is skipped, because it is not an AsyncAPI document",
                        "if it should be one: " + error.problem);
    }
    return false;
  }

  std::vector<Value> roots;
  std::optional<InputError> first_problem;  ///< of a file that was named

 private:
  Documents& documents_;
  std::set<const Node*> seen_;
};

}  // namespace

std::vector<Value> find_documents(const std::vector<fs::path>& paths, Documents& documents) {
  DocumentFinder finder(documents);
  std::string other;
  for (const auto& given : paths) {
    const auto path = given.lexically_normal();
    std::error_code ignored;
    const bool folder = fs::is_directory(path, ignored);
    if (!folder && is_yaml_or_json(path)) {
      finder.add(path, true);
      continue;
    }
    bool found = false;
    if (folder)
      for (const auto& file : candidates_in(path)) found |= finder.add(file, false);
    if (!found) other = given.string();
  }
  if (finder.roots.empty() && finder.first_problem) throw InputError(*finder.first_problem);
  if (!finder.roots.empty() && !other.empty())
    throw std::runtime_error(
        other +
        " is not AsyncAPI, and formats cannot be mixed; convert contracts with `quadrille export --format asyncapi`");
  return finder.roots;
}

}  // namespace quadrille::asyncapi
