#include "graph/groups.hpp"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <stdexcept>

namespace quadrille::graph {
namespace {

constexpr std::size_t max_groups = 30;

/// Sorts service9 before service10.
std::string natural_key(const std::string& name) {
  constexpr const char* digits = "0123456789";
  std::string key;
  for (std::size_t at = 0; at < name.size();) {
    const auto first = std::min(name.find_first_of(digits, at), name.size());
    const auto end = std::min(name.find_first_not_of(digits, first), name.size());
    key += name.substr(at, first - at);
    if (first < end)
      key += std::string(20 - std::min<std::size_t>(20, end - first), '0') + name.substr(first, end - first);
    at = end;
  }
  return key + '\0' + name;
}

/// For each service, the first folder on its path that not all services share.
std::map<std::string, std::string> folders_of(const contract::Model& model) {
  std::map<std::string, std::vector<std::string>> paths;
  for (const auto& service : model.participants) {
    auto& parts = paths[service.name];
    for (const auto& part : std::filesystem::path(service.location.file).parent_path()) parts.push_back(part.string());
  }
  std::map<std::string, std::string> folders;
  for (std::size_t level = 0;; ++level) {
    for (const auto& [name, parts] : paths) folders[name] = level < parts.size() ? parts[level] : "";
    const auto differs = [&](const auto& entry) {
      return entry.second.empty() || entry.second != folders.begin()->second;
    };
    if (folders.empty() || std::ranges::any_of(folders, differs)) return folders;
  }
}

std::vector<Group> groups_by(const contract::Model& model, std::map<std::string, std::string> keys,
                             const std::string& by) {
  std::map<std::string, std::string> services;
  for (const auto& service : model.participants) services[natural_key(service.name)] = service.name;
  std::map<std::string, Group> sorted;
  for (const auto& [order, service] : services) {
    const auto name = keys[service].empty() ? "no " + by : keys[service];
    auto& group = sorted[natural_key(name)];
    group.name = name;
    group.services.push_back(service);
  }
  std::vector<Group> groups;
  for (auto& [order, group] : sorted) groups.push_back(std::move(group));
  return groups;
}

/// The items in as few parts of nearly equal length as `max_length` allows.
template <class Item>
std::vector<std::vector<Item>> even_parts(const std::vector<Item>& items, std::size_t max_length) {
  std::vector<std::vector<Item>> parts((items.size() + max_length - 1) / max_length);
  for (std::size_t i = 0; i < items.size(); ++i) parts[i * parts.size() / items.size()].push_back(items[i]);
  return parts;
}

/// "names billing to stock", "owners blue to red"
std::string range_name(const std::string& by, const std::string& first, const std::string& last) {
  return first == last ? first : by + "s " + first + " to " + last;
}

std::vector<Group> split_large(const std::vector<Group>& groups, std::size_t max_services) {
  std::vector<Group> result;
  for (const auto& group : groups) {
    const auto parts = even_parts(group.services, max_services);
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const auto suffix = " (" + std::to_string(i + 1) + " of " + std::to_string(parts.size()) + ")";
      result.push_back({parts.size() == 1 ? group.name : group.name + suffix, parts[i]});
    }
  }
  return result;
}

std::vector<Group> merge_surplus(const std::vector<Group>& groups, const std::string& by) {
  if (groups.size() <= max_groups) return groups;
  std::vector<Group> result;
  for (const auto& part : even_parts(groups, (groups.size() + max_groups - 1) / max_groups)) {
    auto& merged = result.emplace_back(Group{range_name(by, part.front().name, part.back().name), {}});
    for (const auto& group : part)
      merged.services.insert(merged.services.end(), group.services.begin(), group.services.end());
  }
  return result;
}

Grouping group_by_name(const contract::Model& model) {
  const auto count = model.participants.size();
  std::vector<Group> ranges;
  const auto root = static_cast<std::size_t>(std::ceil(std::sqrt(static_cast<double>(count))));
  for (const auto& all : groups_by(model, {}, "name"))
    for (auto& part : even_parts(all.services, std::max(root, (count + max_groups - 1) / max_groups)))
      ranges.push_back({range_name("name", part.front(), part.back()), part});
  return {"name", ranges, ranges};
}

bool divides_well(const Grouping& grouping, std::size_t services) {
  std::size_t sharing = 0;
  for (const auto& group : grouping.declared)
    if (group.services.size() > 1 && group.name != "no " + grouping.by) sharing += group.services.size();
  return grouping.declared.size() > 1 && 2 * sharing > services;
}

}  // namespace

std::vector<Grouping> all_groupings(const contract::Model& model, const std::map<std::string, std::string>& domains) {
  std::map<std::string, std::map<std::string, std::string>> keys{{"domain", domains}, {"folder", folders_of(model)}};
  for (const auto& service : model.participants) keys["owner"][service.name] = service.owner;
  std::vector<Grouping> all;
  for (const std::string by : {"domain", "owner", "folder"}) {
    if (by != "folder" && std::ranges::all_of(keys[by], [](const auto& entry) { return entry.second.empty(); }))
      continue;
    auto groups = groups_by(model, keys[by], by);
    auto shown = merge_surplus(split_large(groups, std::max<std::size_t>(40, model.participants.size() / 12)), by);
    all.push_back({by, std::move(groups), std::move(shown)});
  }
  all.push_back(group_by_name(model));
  return all;
}

Grouping group_services(const contract::Model& model, const std::map<std::string, std::string>& domains,
                        const std::string& by) {
  for (auto& grouping : all_groupings(model, domains))
    if (by.empty() ? grouping.by == "name" || divides_well(grouping, model.participants.size()) : grouping.by == by)
      return std::move(grouping);
  throw std::runtime_error(
      by == "domain" ? "--group-by domain: no service has one. It is the first of info.tags in an AsyncAPI document"
                     : "--group-by owner: no service declares an owner");
}

}  // namespace quadrille::graph
