#pragma once

#include "checker/asyncapi/syntax_tree.hpp"
#include "checker/finding.hpp"

#include <deque>
#include <map>
#include <set>
#include <unordered_map>
#include <variant>

namespace quadrille::asyncapi {

inline constexpr const char* skipped_part = "QDR301";
inline constexpr const char* skipped_file = "QDR302";
inline constexpr const char* assumed_connection = "QDR303";
inline constexpr const char* unproven_sender = "QDR304";

struct File {
  std::filesystem::path path;
  const Node* root = nullptr;
};

/// A value in a document. It may be missing, and then has the position of its nearest parent.
struct Value {
  const File* file = nullptr;
  const Node* node = nullptr;
  bool missing = false;
  std::string_view key;  ///< for a whole file, the key of the $ref that leads to it

  [[nodiscard]] bool exists() const { return !missing && node->kind != Node::Kind::null; }
  [[nodiscard]] bool is(Node::Kind kind) const { return !missing && node->kind == kind; }
  [[nodiscard]] std::size_t size() const { return missing ? 0 : node->children.size(); }
  [[nodiscard]] Value operator[](std::string_view name) const;
  /// The entries of a mapping or list. Throws for a scalar.
  [[nodiscard]] std::vector<Value> children() const;
  /// Empty unless the value is a scalar.
  [[nodiscard]] std::string text() const { return missing ? "" : node->text; }
  /// A scalar, or the scalars in a list.
  [[nodiscard]] std::vector<std::string> texts() const;
  [[nodiscard]] contract::Location location() const { return {file->path.string(), node->line, node->column}; }
  [[noreturn]] void fail(const std::string& problem) const { throw InputError(location(), problem); }
};

/// A $ref that leads nowhere.
struct BrokenReference : InputError {
  BrokenReference(const Value& source, const std::string& text)
      : InputError(source.location(), text), reference(source.text()) {}
  std::string reference;
};

/// The first text that is not empty.
[[nodiscard]] std::string first_text(std::initializer_list<std::string> texts);

/// Loads files, follows local references and collects findings about what was skipped. Owns what each Value points to.
class Documents {
 public:
  /// Throws InputError.
  [[nodiscard]] Value open(const std::filesystem::path& path);
  /// Takes over content that was parsed elsewhere.
  [[nodiscard]] Value adopt(const std::filesystem::path& path, Node content);
  /// The front matter of a Markdown page. Throws InputError.
  [[nodiscard]] Value open_page(const std::filesystem::path& path) {
    return adopt(path, parse_front_matter(path, budget_));
  }
  /// Whether a $ref has led to the file.
  [[nodiscard]] bool is_referenced(const std::filesystem::path& path) const;
  /// The value itself, or the target of its $ref. Throws InputError.
  [[nodiscard]] Value resolve(const Value& value, int depth = 0);
  /// For parts that a graph can do without: a broken $ref gives a warning and a missing value.
  [[nodiscard]] Value resolve_or_skip(const Value& value);
  /// The resolved entries of such a part.
  [[nodiscard]] std::vector<Value> entries_or_skip(const Value& value);

  /// What the input may still use. A $ref lets many documents use one definition, so its uses count too.
  [[nodiscard]] Budget& budget() { return budget_; }

  /// Adds a finding, unless its place has one. `about` identifies it in baselines and waivers.
  void report(const char* code, checker::Severity severity, const contract::Location& location,
              const std::string& about, const std::string& message, const std::string& hint);
  /// Reports an error that costs the graph a part of a document.
  void report_loss(const InputError& error, const std::string& about, const std::string& consequence);
  [[nodiscard]] const std::vector<checker::Finding>& findings() const { return findings_; }

 private:
  Budget budget_;
  std::map<std::string, File> files_;
  std::map<std::string, std::variant<Node, InputError>> contents_;  ///< by canonical path
  std::deque<Node> adopted_;
  std::deque<File> adopted_files_;
  std::set<std::string> referenced_;
  std::unordered_map<const Node*, Value> targets_;
  std::set<std::tuple<std::string, int, int>> reported_;
  std::vector<checker::Finding> findings_;
};

/// An operation or message together with its traits.
class WithTraits {
 public:
  /// Traits override the object in version 2, and only fill its gaps in version 3. Later traits override earlier ones.
  WithTraits(Documents& documents, const Value& object, bool version_2);
  /// The merged value at a path, following references on the way.
  [[nodiscard]] Value at(std::initializer_list<std::string_view> path) const;

 private:
  Documents& documents_;
  std::vector<Value> layers_;  ///< strongest first
};

}  // namespace quadrille::asyncapi
