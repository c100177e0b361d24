#include "checker/asyncapi/observe/correlation.hpp"

#include "checker/asyncapi/message_name.hpp"

#include <algorithm>

namespace quadrille::observe {
namespace {

/// An identifier, which may be spelled differently in each type: order_id, orderId, order.id.
struct KeyCandidate {
  std::string spelling;
  std::map<std::string, std::set<std::string>> types_by_value = {};
  bool names_a_message = false;

  /// A saga's key ties each of its messages to the others. A customer's id ties fewer, because it has fewer values.
  [[nodiscard]] std::size_t ties() const {
    std::size_t count = 0;
    for (const auto& [value, types] : types_by_value) count += types.size() - 1;
    return count;
  }
};

/// Whether order_id, for example, is about the entity in orders.placed.
bool is_about(const std::string& identifier, const Use& use) {
  const auto words = asyncapi::split_words(identifier);
  return words.size() > 1 &&
         asyncapi::comparable(use.name + " " + use.address).find(words[words.size() - 2]) != std::string::npos;
}

/// The name under which the types that lack `names` have the most known keys, or empty.
std::string find_other_name(const std::vector<Sighting>& sightings, const std::string& names) {
  std::set<std::string> keys;
  std::vector<const Sighting*> lacking;
  for (const auto& sighting : sightings) {
    const auto key = correlation_of(*sighting.sample, names);
    if (key.empty()) lacking.push_back(&sighting);
    keys.insert(key);
  }
  std::map<std::string, int> matches;  // minus the misses
  for (const auto* sighting : lacking)
    for (const auto& [name, value] : sighting->sample->identifiers) {
      // Customer 17 is not order 17.
      const bool is_small_number = value.size() < 6 && value.find_first_not_of("0123456789") == std::string::npos;
      const bool fits = !is_small_number || is_about(names.substr(0, names.find(',')), sighting->use);
      matches[name] += fits && keys.contains(value) ? 1 : -1;
    }
  const auto best = std::ranges::max_element(matches, {}, [](const auto& entry) { return entry.second; });
  return best != matches.end() && best->second > 0 ? best->first : "";
}

/// Adds the other names, and returns how many ties they give together.
std::size_t complete_names(const std::vector<Sighting>& sightings, std::string& names) {
  constexpr int max_other_names = 4;
  for (int i = 0; i < max_other_names; ++i) {
    const auto other = find_other_name(sightings, names);
    if (other.empty()) break;
    names += "," + other;
  }
  KeyCandidate together{names};
  for (const auto& sighting : sightings)
    if (const auto key = correlation_of(*sighting.sample, names); !key.empty())
      together.types_by_value[key].insert(sighting.use.name);
  return together.ties();
}

}  // namespace

std::string propose_correlation(const std::vector<Sighting>& sightings) {
  constexpr std::size_t max_tried = 6;
  std::map<std::string, KeyCandidate> by_name;
  for (const auto& sighting : sightings)
    for (const auto& [name, value] : sighting.sample->identifiers) {
      auto& candidate = by_name.try_emplace(asyncapi::comparable(name), KeyCandidate{name}).first->second;
      candidate.types_by_value[value].insert(sighting.use.name);
      candidate.names_a_message |= is_about(name, sighting.use);
    }
  std::multimap<std::tuple<std::size_t, bool, bool>, std::string, std::greater<>> ranked;
  for (const auto& [name, one] : by_name)
    ranked.emplace(std::tuple(one.ties(), name == "correlationid", one.names_a_message),
                   name == "correlationid" ? correlation_name : one.spelling);
  std::string best;
  std::size_t most_ties = 0;
  std::size_t tried = 0;
  for (auto [rank, names] : ranked) {
    if (++tried > max_tried) break;
    if (const auto ties = complete_names(sightings, names); ties > most_ties)
      std::tie(best, most_ties) = std::tie(names, ties);
  }
  return best;
}

std::string correlation_of(const Sample& sample, const std::string& names) {
  for (const auto& name : split_at(',', names))
    if (auto value = find_identifier(sample.identifiers, name); !value.empty()) return value;
  return "";
}

}  // namespace quadrille::observe
