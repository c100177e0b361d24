#pragma once

#include <nlohmann/json.hpp>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace quadrille::asyncapi {

/// A value in a document, with its location. A missing value is null.
struct Value {
  const nlohmann::json* json;
  std::filesystem::path file;
  std::string pointer;
  std::string key;  ///< the last part of the pointer, unescaped

  [[nodiscard]] bool exists() const { return !json->is_null(); }
  [[nodiscard]] Value operator[](const std::string& name) const;
  /// The entries of a mapping or list. Throws for a scalar.
  [[nodiscard]] std::vector<Value> children() const;
  /// Empty unless the value is a string.
  [[nodiscard]] std::string text() const;
  [[noreturn]] void fail(const std::string& problem) const;
};

/// Loads YAML and JSON files within fixed limits, and follows local references. Owns what each Value points to.
/// All errors are std::runtime_error and name the file.
class Documents {
 public:
  [[nodiscard]] Value open(const std::filesystem::path& file);
  /// The value itself, or the target of its $ref.
  [[nodiscard]] Value resolve(Value value, int depth = 0);

 private:
  std::map<std::filesystem::path, nlohmann::json> files_;
  std::size_t references_ = 0;
};

}  // namespace quadrille::asyncapi
