// Part of the precompiled headers. It uses the library templates that most units use, so that the compiler instantiates
// them once. Nothing calls these functions, and no code is generated for them.
#pragma once

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace quadrille_precompiled {

template <class Json, class Value>
void use_json_with(Json& json, Value value) {
  const Value& fixed = value;
  json = Json{{"a", value}, {"b", fixed}, {"c", Value(value)}};
  json = value;
  json = fixed;
  json = Value(value);
  value = json.template get<Value>();
  value = json.value("a", fixed);
  json = json == fixed;
}

template <class Json>
void use_json(std::string text) {
  Json json = Json::parse(text);
  const Json& fixed = json;
  json = Json::parse(std::string(text));
  json = Json::parse(std::as_const(text));
  json = Json::parse(std::string_view(text));
  json = {{"a", fixed["a"]}, {"b", json[text]}, {"c", fixed.at("a")}, {"d", fixed[0]}, {"e", fixed.contains("a")}};
  json = {Json::array(), Json::object(), nullptr, text.c_str(), std::string_view(text), json == fixed, json == "a"};
  json["a"].push_back(fixed);
  json[0].push_back(Json(fixed));
  for (const auto& item : fixed.items()) text = item.key() + item.value().dump();
  for (const auto& element : fixed) json.update(element);
  for (auto& element : json) element.erase(text);
  use_json_with(json, text);
  use_json_with(json, true);
  use_json_with(json, 0);
  use_json_with(json, 0.0);
  use_json_with(json, std::int64_t{});
  use_json_with(json, std::uint64_t{});
  use_json_with(json, std::vector<std::string>{});
}

template <class Value>
void use_containers(Value value) {
  std::vector<Value> list{value};
  list.push_back(value);
  list.push_back(Value(value));
  const auto copy = list;
  list = copy;
  list.insert(list.end(), copy.begin(), copy.end());
  list.resize(1);
  list.reserve(2);
  std::ranges::sort(list);
  list.erase(std::ranges::find(list, value));
  std::set<Value> set(list.begin(), list.end());
  set = std::set<Value>(set);
  set.insert(value);
  set.insert(Value(value));
  set.erase(value);
  std::map<std::string, Value> map{{"", value}};
  map = std::map<std::string, Value>(map);
  const std::string key;
  map[key] = map[""] = map.at(key);
  map.emplace(key, value);
  map.erase(key);
  std::unordered_map<std::string, Value> hashed;
  hashed[key] = value;
  std::optional<Value> optional = value;
  optional = value;
  optional = Value(optional.value_or(value));
}

inline void use_libraries() {
  use_json<nlohmann::json>("");
  use_json<nlohmann::ordered_json>("");
  use_containers(std::string());
  use_containers(0);
  use_containers(std::int64_t{});
  use_containers(std::uint64_t{});
  const auto now = std::chrono::time_point_cast<std::chrono::microseconds>(std::chrono::system_clock::now());
  const std::function<bool()> compare = [now] { return now + std::chrono::seconds(1) < now; };
}

}  // namespace quadrille_precompiled
