#include "replay/casefile/effect_text.hpp"

#include "core/utf8.hpp"

#include <regex>

namespace quadrille::casefile {

std::string call_text(const control::v1::Effect& effect) {
  auto text = effect.function() + "(";
  for (int i = 0; i < effect.argument_size(); ++i) text += (i == 0 ? "" : ", ") + to_text(effect.argument(i));
  return text + ")";
}

std::string call_kind(const control::v1::Effect& effect) {
  const auto first = effect.argument().empty() ? "" : to_text(effect.argument(0));
  if (effect.function() == "sql") return "sql(" + first + ")";
  // A part of a path is taken for an id if it has anything but letters.
  static const std::regex head(R"(^(\S+ )?[A-Z]+ /[^ ?]*|^[A-Za-z_.]*)");
  static const std::regex id("/[^/]*[^/A-Za-z_-][^/]*");
  const auto start = first.substr(0, 200);
  std::smatch found;
  std::regex_search(start, found, head);
  return effect.function() + "(" + std::regex_replace(found.str(), id, "/*") + ")";
}

}  // namespace quadrille::casefile
