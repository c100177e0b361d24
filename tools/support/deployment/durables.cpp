#include "support/deployment/durables.hpp"

#include "core/subject.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <regex>

namespace quadrille::deploy {
namespace {

void add(std::map<std::string, std::vector<ConsumerSpec>>& all, const std::string& name) {
  static const std::regex of_a_participant("([a-z0-9_]+)-([a-z0-9_]+)-([0-9]{1,3})");
  std::smatch parts;
  if (!std::regex_match(name, parts, of_a_participant)) return;  // somebody else's
  const auto lane = static_cast<std::uint32_t>(std::stoul(parts[3]));
  all[parts[1]].push_back({.name = name, .filter = lane_filter(lane, parts[2].str())});
}

constexpr std::chrono::seconds patience{5};

void add_stream(std::map<std::string, std::vector<ConsumerSpec>>& all, const jetstream::ServerApi& api,
                const std::string& stream) {
  const auto subject = "$JS.API.CONSUMER.NAMES." + stream;
  for (std::size_t offset = 0;;) {
    const auto answer = api.request({subject, {}, nlohmann::json{{"offset", offset}}.dump()}, patience);
    const auto page = answer ? nlohmann::json::parse(*answer, nullptr, false) : nlohmann::json();
    if (!page.is_object() || !page.contains("consumers") || !page["consumers"].is_array()) return;
    for (const auto& name : page["consumers"]) add(all, name);
    offset += page["consumers"].size();
    if (page["consumers"].empty() || offset >= page.value("total", std::size_t{0})) return;
  }
}

}  // namespace

Layout layout_of(const jetstream::ServerApi& api) {
  const auto info = nlohmann::json::parse(
      api.request({"$JS.API.STREAM.INFO." + Topology{}.stream, {}, ""}, patience).value_or(""), nullptr, false);
  return Layout::from_text(info.is_object() ? info.value("/config/description"_json_pointer, "") : "");
}

std::map<std::string, std::vector<ConsumerSpec>> durables(const jetstream::ServerApi& api) {
  const auto layout = layout_of(api);
  std::map<std::string, std::vector<ConsumerSpec>> all;
  for (std::uint32_t i = 0; i < layout.streams; ++i) add_stream(all, api, layout.stream_of(i));
  for (auto& [participant, consumers] : all)
    if (layout == initial_layout &&
        std::ranges::all_of(consumers, [](const auto& one) { return one.name.ends_with("-0"); }))
      for (auto& consumer : consumers) consumer.filter = for_all_lanes(consumer.filter);
  return all;
}

}  // namespace quadrille::deploy
