#include "checker/asyncapi/observe/guesses.hpp"

#include "checker/asyncapi/application.hpp"
#include "checker/asyncapi/observe/correlation.hpp"
#include "checker/asyncapi/observe/mined_saga.hpp"
#include "checker/asyncapi/observe/service_names.hpp"

#include <algorithm>

namespace quadrille::observe {
namespace {

using Names = std::set<std::string>;

bool has_type(const std::set<Use>& uses, const std::string& name) {
  const auto found = uses.lower_bound({name, ""});
  return found != uses.end() && found->name == name;
}

/// By type, the types that it has followed more than once.
std::map<std::string, Names> find_causes(std::vector<Sighting> sightings, const Flows& flows, Names& starts) {
  std::ranges::stable_sort(sightings, {}, [](const Sighting& one) { return one.sample->stored_at; });
  std::vector<std::string> types;
  std::map<std::string, SagaRun> runs;
  TimePoint from{};
  for (const auto& [sample, stream, sender, use] : sightings) {
    const auto key = correlation_of(*sample, flows.correlation);
    const auto type = static_cast<std::size_t>(std::ranges::find(types, use.name) - types.begin());
    if (key.empty() || type == max_types || runs[key].messages.size() == max_run_length) continue;
    if (type == types.size()) types.push_back(use.name);
    runs[key].messages.push_back({type, sample->stored_at, hash_of_id(sample->id), hash_of_id(sample->cause)});
    if (!stream->removes_handled) from = std::max(from, stream->sampled_since);
  }
  const auto each = [&](const auto& take) {
    for (const auto& [key, run] : runs) take(run);
  };
  const auto saga = mine_saga({types.size(), each, consumed_pairs(flows, types), from});
  std::map<std::string, Names> causes;
  for (const auto& [pair, link] : saga.links)
    if (link.count > 1 && saga.runs > 1) causes[types[pair.second]].insert(types[pair.first]);
  for (const auto& [type, start] : saga.starts) starts.insert(types[type]);
  return causes;
}

/// How many words of the service's name have the stem of a word in the message's, as shipping has of shipments.
std::size_t common_stems(const std::string& name, const ServiceFlows& service, const Use& sent) {
  constexpr std::size_t stem = 4;
  std::string inputs;
  for (const auto& use : service.receives) inputs += " " + use.address;
  const auto words = asyncapi::split_words(sent.name + " " + sent.address);
  return static_cast<std::size_t>(std::ranges::count_if(own_words(name, inputs), [&](const std::string& own) {
    return std::ranges::any_of(words, [&](const auto& word) { return word.substr(0, stem) == own.substr(0, stem); });
  }));
}

/// The one service that fits best and the reason, or nothing. Consuming a cause counts more than a similar name.
std::optional<std::pair<std::string, std::string>> guess_sender(const Flows& flows, const Use& sent,
                                                                const Names& causes) {
  std::multimap<std::tuple<bool, std::size_t, std::size_t>, std::pair<std::string, std::string>, std::greater<>> ranked;
  for (const auto& [name, service] : flows.services) {
    if (name.starts_with(asyncapi::unknown_sender_prefix) || has_type(service.receives, sent.name)) continue;
    auto consumed = causes;
    std::erase_if(consumed, [&uses = service.receives](const auto& cause) { return !has_type(uses, cause); });
    const auto stems = common_stems(name, service, sent);
    if (consumed.empty() && stems == 0) continue;
    const auto reason =
        consumed.empty() ? "their names are alike" : "it consumes " + *consumed.begin() + ", which comes before";
    ranked.emplace(std::tuple(!consumed.empty(), stems, consumed.size()), std::pair(name, reason));
  }
  if (ranked.empty() || ranked.count(ranked.begin()->first) > 1) return std::nullopt;
  return ranked.begin()->second;
}

}  // namespace

void add_guesses(const std::vector<Sighting>& sightings, Flows& flows) {
  flows.correlation = propose_correlation(sightings);
  Names starts;
  auto causes = find_causes(sightings, flows, starts);
  for (auto& [name, stream] : flows.services) {
    if (!name.starts_with(asyncapi::unknown_sender_prefix)) continue;
    std::erase_if(stream.sends, [&](const Use& use) {
      const auto guess = guess_sender(flows, use, causes[use.name]);
      if (!guess) return false;
      auto& sender = flows.services.at(guess->first);
      if (sender.sends.insert(use).second) sender.guesses[use] = guess->second;
      return true;
    });
  }
  std::erase_if(flows.services,
                [](const auto& entry) { return entry.second.sends.empty() && entry.second.consumers.empty(); });
  // A business key can come again in a later saga, which is no loop.
  const bool is_of_one_saga = flows.correlation == correlation_name || flows.correlation == trace_name;
  for (auto& [name, service] : flows.services)
    for (const auto& sent : service.sends)
      for (const auto& cause : causes[sent.name])
        if (has_type(service.receives, cause) && (is_of_one_saga || !starts.contains(sent.name)))
          service.effects[cause].insert(sent.name);
}

std::set<TypePair> consumed_pairs(const Flows& flows, const std::vector<std::string>& types) {
  std::set<TypePair> pairs;
  for (const auto& [name, service] : flows.services)
    for (std::size_t later = 0; later < types.size(); ++later)
      for (std::size_t earlier = 0; earlier < types.size() && has_type(service.sends, types[later]); ++earlier)
        if (has_type(service.receives, types[earlier])) pairs.emplace(earlier, later);
  return pairs;
}

}  // namespace quadrille::observe
