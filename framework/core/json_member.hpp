#pragma once

#include <nlohmann/json.hpp>

#include <charconv>
#include <string>
#include <string_view>

namespace quadrille {

/// The value at a path such as "error.message" or "data.0.id". Null if there is none.
[[nodiscard]] inline const nlohmann::json* find_member(const nlohmann::json& root, std::string_view path) {
  const auto* value = &root;
  for (;;) {
    // A name may contain dots itself, as "@odata.id" does.
    if (const auto whole = value->find(std::string(path)); whole != value->end()) return &*whole;
    const auto name = path.substr(0, path.find('.'));
    std::size_t index = 0;
    const auto read = std::from_chars(name.data(), name.data() + name.size(), index);
    const bool is_index = read.ec == std::errc() && read.ptr == name.data() + name.size();
    if (const auto member = value->find(std::string(name)); member != value->end())
      value = &*member;
    else if (value->is_array() && is_index && index < value->size())
      value = &(*value)[index];
    else
      return nullptr;
    if (name.size() == path.size()) return value;
    path.remove_prefix(name.size() + 1);
  }
}

/// A string without its quotes, and any other value as JSON.
[[nodiscard]] inline std::string scalar_text(const nlohmann::json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

}  // namespace quadrille
