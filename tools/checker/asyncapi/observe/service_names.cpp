#include "checker/asyncapi/observe/service_names.hpp"

#include "checker/asyncapi/application.hpp"
#include "checker/subject_pattern.hpp"
#include "core/redact.hpp"

#include <algorithm>
#include <set>

namespace quadrille::observe {
namespace {

/// The parts of a URI or a path, without the id of an instance at its end.
std::vector<std::string> source_parts(const std::string& source) {
  std::vector<std::string> parts(1);
  for (const char c : without_password(source)) {
    if (c == '?' || c == '#') break;
    if (c == '/' || c == ':' || c == '@')
      parts.emplace_back();
    else
      parts.back() += c;
  }
  std::erase(parts, "");
  const auto is_instance = [](const std::string& part) {
    return is_identifier(part) && part.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos;
  };
  while (parts.size() > 1 && is_instance(parts.back())) parts.pop_back();
  return parts;
}

std::vector<std::string> significant_words(const std::string& name) {
  auto words = asyncapi::split_words(name);
  std::erase_if(words, [](const std::string& word) { return word == "service" || word == "svc"; });
  return words;
}

/// The services that several consumers share, by consumer. Their names are equal, or begin alike, apart from the words
/// for their streams and filters.
std::map<std::string, std::string> shared_names(const Facts& facts) {
  std::map<std::string, std::string> inputs;  // a consumer's name can occur in several streams
  for (const auto& stream : facts.streams)
    for (const auto& consumer : stream.consumers)
      for (const auto& filter : consumer.filters) inputs[consumer.name] += " " + stream.name + " " + filter;
  std::multiset<std::vector<std::string>> all;
  for (const auto& [consumer, words] : inputs) all.insert(own_words(consumer, words));
  std::map<std::string, std::string> services;
  for (const auto& [consumer, words] : inputs) {
    std::vector<std::string> start;
    std::string name;
    for (const auto& word : own_words(consumer, words)) {
      start.push_back(word);
      name += (name.empty() ? "" : "-") + word;
      if (all.count(start) > 1) services.try_emplace(consumer, name);
    }
  }
  return services;
}

}  // namespace

std::vector<std::string> own_words(const std::string& name, const std::string& inputs) {
  static const std::set<std::string> fillers{"consumer", "durable", "event", "group",  "handler",   "listener",
                                             "on",       "queue",   "sub",   "worker", "subscriber"};
  const auto singular = [](const std::string& word) {
    return word.substr(0, word.size() - (word.ends_with('s') ? 1 : 0));
  };
  auto others = fillers;
  for (const auto& word : asyncapi::split_words(inputs)) others.insert(singular(word));
  auto words = significant_words(name);
  std::erase_if(words, [&](const std::string& word) { return others.contains(singular(word)); });
  return words;
}

ServiceNames::ServiceNames(const Facts& facts) : facts_(facts), shared_names_(shared_names(facts)) {
  std::map<std::string, std::vector<std::string>> parts;
  for (const auto& stream : facts.streams)
    for (const auto& sample : stream.samples)
      if (!parts.contains(sample.source)) parts[sample.source] = source_parts(sample.source);
  std::erase_if(parts, [](const auto& entry) { return entry.second.empty(); });
  std::map<std::string, std::set<std::vector<std::string>>> by_last_part;
  for (const auto& [source, own] : parts) by_last_part[own.back()].insert(own);
  for (const auto& [source, own] : parts) {
    // /orders/api and /billing/api are two services.
    const bool shared = own.size() > 1 && by_last_part[own.back()].size() > 1;
    const auto name = shared ? own[own.size() - 2] + "/" + own.back() : own.back();
    by_source_[source] = name;
    words_[name] = significant_words(name);
  }
}

std::string ServiceNames::sender(const Stream& stream, const Sample& sample) const {
  if (const auto found = by_source_.find(sample.source); found != by_source_.end()) return found->second;
  const auto takes = [&](const Stream& one) {
    return std::ranges::any_of(one.subjects, [&](const auto& own) { return checker::covers(own, sample.subject); });
  };
  if (takes(stream)) return asyncapi::unknown_sender_prefix + stream.name;
  const auto origin = std::ranges::find_if(facts_.streams, takes);
  return asyncapi::unknown_sender_prefix + (origin == facts_.streams.end() ? stream.name : origin->name);
}

std::string ServiceNames::receiver(const Stream& stream, const Durable& consumer) const {
  if (!consumer.service.empty()) return consumer.service;
  std::set<std::string> heard;
  for (const auto& sample : stream.samples)
    if (std::ranges::any_of(consumer.filters,
                            [&](const auto& filter) { return checker::covers(filter, sample.subject); }))
      heard.insert(sender(stream, sample));
  const auto own = significant_words(consumer.name);
  auto best = shared_names_.contains(consumer.name) ? shared_names_.at(consumer.name) : consumer.name;
  std::size_t best_rank = 0;
  for (const auto& [service, words] : words_) {
    if (words.empty() || words.size() > own.size()) continue;
    if (words == own) return service;
    // In orders-audit and audit-orders, the word may only say whose messages the consumer gets.
    const bool begins = std::equal(words.begin(), words.end(), own.begin()) && heard != std::set{service};
    const bool ends =
        std::equal(words.rbegin(), words.rend(), own.rbegin()) && !heard.empty() && !heard.contains(service);
    const auto rank = begins ? own.size() + words.size() : ends ? words.size() : 0;
    if (rank <= best_rank) continue;
    best = service;
    best_rank = rank;
  }
  return best;
}

}  // namespace quadrille::observe
