#include "checker/asyncapi/observe/guesses.hpp"

#include "checker/asyncapi/application.hpp"
#include "checker/asyncapi/observe/correlation.hpp"
#include "checker/asyncapi/observe/mined_saga.hpp"
#include "checker/asyncapi/observe/service_names.hpp"

#include <algorithm>

namespace quadrille::observe {
namespace {

using Names = std::set<std::string>;
using Words = std::vector<std::string>;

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
  const auto saga = mine_saga({types.size(), each, evidence_of_senders(flows, types), from});
  std::map<std::string, Names> causes;
  for (const auto& [pair, link] : saga.links)
    if (link.count > 1 && saga.runs > 1) causes[types[pair.second]].insert(types[pair.first]);
  for (const auto& [type, start] : saga.starts) starts.insert(types[type]);
  return causes;
}

/// The number of words with which all subjects begin, such as "events" or the name of the only stream.
std::size_t shared_words(const Flows& flows) {
  std::set<Words> subjects;
  for (const auto& [name, service] : flows.services)
    for (const auto& use : service.sends) subjects.insert(asyncapi::split_words(use.address));
  if (subjects.empty()) return 0;
  const auto& first = *subjects.begin();
  return static_cast<std::size_t>(std::ranges::mismatch(first, *subjects.rbegin()).in1 - first.begin());
}

/// How many words of the service's name have the stem of one of these words, as shipping has of shipments.
std::size_t common_stems(const std::string& name, const ServiceFlows& service, const Words& words) {
  constexpr std::size_t stem = 4;
  std::string inputs;
  for (const auto& use : service.receives) inputs += " " + use.address;
  return static_cast<std::size_t>(std::ranges::count_if(own_words(name, inputs), [&](const std::string& own) {
    return std::ranges::any_of(words, [&](const auto& word) { return word.substr(0, stem) == own.substr(0, stem); });
  }));
}

/// The one service that fits best and the reason, or nothing. Consuming a cause counts less than a name with which the
/// subject begins, because services that only listen consume causes too. It counts more than any other similar name.
std::optional<std::pair<std::string, std::string>> guess_sender(const Flows& flows, const Use& sent,
                                                                const Names& causes, std::size_t shared) {
  using Rank = std::tuple<bool, bool, bool, std::size_t, std::size_t>;
  std::multimap<Rank, std::pair<std::string, std::string>, std::greater<>> ranked;
  const auto subject = asyncapi::split_words(sent.address);
  for (const auto& [name, service] : flows.services) {
    if (name.starts_with(asyncapi::unknown_sender_prefix) || has_type(service.receives, sent.name)) continue;
    auto consumed = causes;
    std::erase_if(consumed, [&uses = service.receives](const auto& cause) { return !has_type(uses, cause); });
    const bool consumes = !consumed.empty();
    const auto stems = common_stems(name, service, asyncapi::split_words(sent.name + " " + sent.address));
    if (!consumes && stems == 0) continue;
    const bool leads = shared < subject.size() && common_stems(name, service, {subject[shared]}) > 0;
    const auto reason =
        consumes ? "it consumes " + *consumed.begin() + ", which comes before" : "their names are alike";
    ranked.emplace(Rank(consumes && stems > 0, leads, consumes, stems, consumed.size()), std::pair(name, reason));
  }
  if (ranked.empty() || ranked.count(ranked.begin()->first) > 1) return std::nullopt;
  return ranked.begin()->second;
}

}  // namespace

void add_guesses(const std::vector<Sighting>& sightings, Flows& flows) {
  flows.correlation = propose_correlation(sightings);
  Names starts;
  auto causes = find_causes(sightings, flows, starts);
  const auto shared = shared_words(flows);
  for (auto& [name, stream] : flows.services) {
    if (!name.starts_with(asyncapi::unknown_sender_prefix)) continue;
    std::erase_if(stream.sends, [&](const Use& use) {
      const auto guess = guess_sender(flows, use, causes[use.name], shared);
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
        if (has_type(service.receives, cause) && (is_of_one_saga || !starts.contains(sent.name)) &&
            !(service.effects.contains(cause) && service.effects.at(cause).contains(sent.name)))
          service.guessed_effects[cause].insert(sent.name);
}

std::map<TypePair, Evidence> evidence_of_senders(const Flows& flows, const std::vector<std::string>& types) {
  std::map<TypePair, Evidence> evidence;
  for (const auto& [name, service] : flows.services)
    for (std::size_t later = 0; later < types.size(); ++later)
      for (std::size_t earlier = 0; earlier < types.size() && has_type(service.sends, types[later]); ++earlier)
        if (has_type(service.receives, types[earlier]))
          evidence[{earlier, later}] = Evidence::consumed;
        else if (has_type(service.sends, types[earlier]) && !service.consumers.empty())  // or it may subscribe unseen
          evidence.try_emplace({earlier, later}, Evidence::sent);
  return evidence;
}

}  // namespace quadrille::observe
