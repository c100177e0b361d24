#include "checker/asyncapi/observe/flows.hpp"

#include "checker/asyncapi/observe/guesses.hpp"
#include "checker/asyncapi/observe/service_names.hpp"
#include "checker/subject_pattern.hpp"

#include <algorithm>

namespace quadrille::observe {
namespace {

using Tokens = std::vector<std::string>;
using Services = std::map<std::string, ServiceFlows>;

Tokens split_subject(const std::string& subject) { return split_at('.', subject); }

std::string join_subject(const Tokens& tokens) {
  std::string subject;
  for (const auto& token : tokens) subject += (subject.empty() ? "" : ".") + token;
  return subject;
}

/// The subjects that two overlapping patterns have in common.
std::string intersection(const std::string& one, const std::string& other) {
  auto own = split_subject(one);
  auto others = split_subject(other);
  for (std::size_t i = 0; i < std::min(own.size(), others.size()); ++i) {
    if (others[i] == ">") break;
    if (own[i] == ">") {
      own.resize(i);
      own.insert(own.end(), others.begin() + static_cast<std::ptrdiff_t>(i), others.end());
      break;
    }
    if (own[i] == "*") own[i] = others[i];
  }
  return join_subject(own);
}

/// Adds the senders and receivers of streams. A stream and its mirrors have the same subjects, so a message that is
/// sampled in one of them reaches the consumers of all.
class FlowFinder {
 public:
  FlowFinder(const Facts& facts, Services& services) : names_(facts), services_(services) {
    for (const auto& stream : facts.streams) {
      const auto subjects = subjects_in(stream);
      for (const auto& consumer : stream.consumers) add_consumer(stream, subjects, consumer);
      for (const auto& sample : stream.samples) sampled_.add(sample.subject, 0);
    }
  }

  /// Messages of one sender and type share an address, in which * stands for the tokens that vary.
  void add_samples(const Stream& stream, std::vector<Sighting>& sightings) {
    std::map<std::tuple<std::string, std::string, std::size_t>, std::vector<const Sample*>> kinds;
    for (const auto& sample : stream.samples)
      kinds[{names_.sender(stream, sample), sample.type, split_subject(sample.subject).size()}].push_back(&sample);
    for (const auto& [kind, samples] : kinds) {
      const auto& [sender, type, length] = kind;
      const auto varies = varying_tokens(samples, length, !type.empty());
      for (const auto* sample : samples) {
        const auto address = widened(stream, *sample, varies);
        const Use use{type.empty() ? address : type, address};
        add_use(sender, use);
        sightings.push_back({sample, &stream, sender, use});
      }
    }
  }

  /// A work queue keeps no handled messages. Subjects and filters still show who gets what from the stream.
  void add_unseen_subjects(const Stream& stream) {
    for (const auto& subject : stream.stored_subjects) {
      if (subject == unknown_subjects) continue;
      std::set<std::string> patterns;
      for (const auto place : index_.overlapping(subject)) patterns.insert(intersection(subject, filter(place).first));
      if (patterns.empty()) patterns.insert(subject);
      for (const auto& pattern : patterns)
        if (sampled_.overlapping(pattern).empty()) add_use(names_.sender(stream, {pattern}), {pattern, pattern});
    }
  }

 private:
  /// Only the sample shows subjects that were transformed, or copied from elsewhere.
  static std::vector<std::string> subjects_in(const Stream& stream) {
    auto subjects = stream.stored_subjects;
    std::erase(subjects, unknown_subjects);
    for (const auto& sample : stream.samples)
      if (std::ranges::none_of(subjects, [&](const auto& own) { return checker::covers(own, sample.subject); }))
        subjects.push_back(sample.subject);
    return subjects;
  }

  void add_consumer(const Stream& stream, const std::vector<std::string>& subjects, const Durable& consumer) {
    const auto service = names_.receiver(stream, consumer);
    services_[service].consumers.insert(consumer.name);
    for (const auto& own : consumer.filters)
      for (const auto& subject : subjects) {
        if (!checker::overlap(own, subject)) continue;
        filters_.emplace_back(intersection(own, subject), service);
        index_.add(filters_.back().first, static_cast<int>(filters_.size()) - 1);
      }
  }

  /// Without a type, the subject is all that tells messages apart. A token then varies only if it has many values.
  static std::vector<bool> varying_tokens(const std::vector<const Sample*>& samples, std::size_t length, bool typed) {
    constexpr std::size_t max_names = 12;
    std::vector<std::set<std::string>> values(length);
    for (const auto* sample : samples) {
      const auto tokens = split_subject(sample->subject);
      for (std::size_t i = 0; i < length; ++i) values[i].insert(tokens[i]);
    }
    std::vector<bool> varies(length);
    for (std::size_t i = 0; i < length; ++i) varies[i] = values[i].size() > (typed ? 1 : max_names);
    return varies;
  }

  /// A token stays if * in its place would reach other services, or leave the stream.
  [[nodiscard]] std::string widened(const Stream& stream, const Sample& sample, const std::vector<bool>& varies) const {
    const auto receivers = receivers_of(sample.subject);
    auto tokens = split_subject(sample.subject);
    for (std::size_t i = 0; i < tokens.size(); ++i) {
      const bool is_key =
          std::ranges::any_of(sample.identifiers, [&](const auto& id) { return id.second == tokens[i]; });
      if (!varies[i] && !is_key && !is_identifier(tokens[i])) continue;
      auto wider = tokens;
      wider[i] = "*";
      const auto pattern = join_subject(wider);
      const bool stored =
          std::ranges::any_of(stream.stored_subjects, [&](const auto& own) { return checker::covers(own, pattern); });
      if (stored && receivers_of(pattern) == receivers) tokens = std::move(wider);
    }
    return join_subject(tokens);
  }

  [[nodiscard]] std::set<std::string> receivers_of(const std::string& pattern) const {
    std::set<std::string> services;
    for (const auto place : index_.overlapping(pattern)) services.insert(filter(place).second);
    return services;
  }

  void add_use(const std::string& sender, const Use& use) {
    if (!added_.emplace(sender, use).second) return;
    services_[sender].sends.insert(use);
    for (const auto place : index_.overlapping(use.address))
      services_[filter(place).second].receives.insert({use.name, intersection(use.address, filter(place).first)});
  }

  [[nodiscard]] const std::pair<std::string, std::string>& filter(int place) const {
    return filters_[static_cast<std::size_t>(place)];
  }

  ServiceNames names_;
  Services& services_;
  std::vector<std::pair<std::string, std::string>> filters_;  ///< each with its service
  checker::SubjectIndex index_;
  checker::SubjectIndex sampled_;
  std::set<std::pair<std::string, Use>> added_;
};

/// The sender of an effect has received its cause, even if no durable consumer shows that.
void add_causation(const std::vector<Sighting>& sightings, Services& services) {
  std::map<std::string, const Sighting*> by_id;  // null if different messages have the id
  for (const auto& sighting : sightings) {
    if (sighting.sample->id.empty()) continue;
    auto& known = by_id.try_emplace(sighting.sample->id, &sighting).first->second;
    if (known != nullptr && (known->sender != sighting.sender || known->use.name != sighting.use.name)) known = nullptr;
  }
  for (const auto& [sample, stream, sender, use] : sightings) {
    const auto found = by_id.find(sample->cause);
    // By convention, the first message of a conversation is its own cause.
    if (found == by_id.end() || found->second == nullptr || sample->source.empty() || sample->cause == sample->id)
      continue;
    const auto& cause = *found->second;
    auto& service = services[sender];
    const bool subscribed = std::ranges::any_of(service.receives, [&](const Use& one) {
      return one.name == cause.use.name && checker::overlap(one.address, cause.use.address);
    });
    if (!subscribed && cause.sender == sender) continue;
    if (!subscribed) service.receives.insert(cause.use);
    service.effects[cause.use.name].insert(use.name);
  }
}

}  // namespace

std::string Flows::name_of(const Sample& sample, const std::string& key) const {
  if (!sample.type.empty()) return sample.type;
  auto tokens = split_subject(sample.subject);
  for (const auto& [name, service] : services)
    for (const auto& use : service.sends)
      if (use.name == use.address && !use.name.ends_with('>') && checker::covers(use.address, sample.subject))
        tokens = split_subject(use.address);
  std::ranges::replace_if(tokens, [&](const std::string& token) { return token == key || is_identifier(token); }, "*");
  return join_subject(tokens);
}

Flows find_flows(const Facts& facts) {
  Flows flows;
  std::vector<Sighting> sightings;
  FlowFinder finder(facts, flows.services);
  for (const auto& stream : facts.streams) {
    finder.add_samples(stream, sightings);
    finder.add_unseen_subjects(stream);
  }
  add_causation(sightings, flows.services);
  std::erase_if(sightings, [](const Sighting& one) { return one.stream->subjects.empty(); });  // copies
  add_guesses(sightings, flows);
  return flows;
}

}  // namespace quadrille::observe
