#include "cli/commands/view_names.hpp"

#include "core/nearest_names.hpp"

#include <algorithm>
#include <stdexcept>

namespace quadrille::tool {
namespace {

std::string quoted_choices(const std::vector<std::string>& names) {
  constexpr std::size_t max_listed = 30;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), max_listed); ++i) text += (i == 0 ? "'" : ", '") + names[i] + "'";
  return names.size() <= max_listed ? text : text + " and " + std::to_string(names.size() - max_listed) + " more";
}

std::string advice_for_miss(const std::vector<ViewName>& names, const std::string& typed) {
  std::vector<std::string> listed;
  std::vector<std::string> spellings;
  for (const auto& one : names) {
    listed.push_back(one.name);
    spellings.push_back(one.name);
    spellings.insert(spellings.end(), one.aliases.begin(), one.aliases.end());
  }
  if (const auto nearest = nearest_names(typed, spellings, 3); !nearest.empty())
    return "; did you mean " + quoted_choices(nearest) + "?";
  return listed.empty() ? "" : "; choose one of " + quoted_choices(listed);
}

}  // namespace

std::vector<std::size_t> find_view_names(const std::vector<ViewName>& names, const std::string& typed) {
  std::vector<std::size_t> places;
  const auto lower = lower_case(typed);
  for (const bool exact : {true, false}) {
    const auto matches = [&](const std::string& text) { return exact ? text == typed : lower_case(text) == lower; };
    for (std::size_t i = 0; i < names.size(); ++i)
      if (matches(names[i].name) || std::ranges::any_of(names[i].aliases, matches)) places.push_back(i);
    if (!places.empty()) break;
  }
  return places;
}

std::string list_view_names(const std::vector<ViewName>& names, const std::vector<std::size_t>& places) {
  std::vector<std::string> listed(places.size());
  std::ranges::transform(places, listed.begin(), [&](std::size_t place) { return names[place].name; });
  return quoted_choices(listed);
}

std::size_t choose_view_name(const std::string& view, const std::vector<ViewName>& names, const std::string& typed,
                             const std::string& missing) {
  const auto places = find_view_names(names, typed);
  if (places.empty()) throw std::runtime_error("--view " + view + ": " + missing + advice_for_miss(names, typed));
  if (places.size() > 1)
    throw std::runtime_error("--view " + view + " is ambiguous; choose one of " + list_view_names(names, places));
  return places.front();
}

}  // namespace quadrille::tool
