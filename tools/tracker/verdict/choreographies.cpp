#include "tracker/verdict/choreographies.hpp"

#include "core/timestamp.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/registry.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace quadrille::tracker {
namespace {

std::vector<std::string> triggers_in(const v1::Registration& version, const contract::Step& step) try {
  const checker::Contracts contracts(version.contract(), version.participant());
  const auto* participant = contracts.reading().model.find_participant(step.participant);
  const auto* same = participant == nullptr ? nullptr : participant->find_step(step.name);
  return same == nullptr ? std::vector<std::string>() : same->triggers;
} catch (const std::exception&) {
  return {};
}

}  // namespace

Choreography::Choreography(checker::Contracts joined)
    : contracts(std::move(joined)), declared(contracts.reading().model) {}

Choreography::Choreography(checker::Contracts joined, contract::Model upcast)
    : contracts(std::move(joined)), upcast_model(std::move(upcast)), declared(upcast_model) {}

bool Choreographies::learn(const v1::Registration& registration) {
  const auto& participant = registration.participant();
  const auto& fingerprint = registration.fingerprint();
  auto& versions = known_[participant];
  const auto renewed = [](const v1::Registration& one) { return to_time(one.renewed_at()); };
  const auto before = versions.contains(fingerprint) ? std::optional(versions.at(fingerprint)) : std::nullopt;
  const bool later = !before || renewed(*before) < renewed(registration);
  const bool says_else =
      !before || (later && before->contract().SerializeAsString() != registration.contract().SerializeAsString());
  if (later) versions[fingerprint] = registration;
  auto chosen = newest_;
  auto& newest = chosen[participant];
  if (newest.empty() || renewed(versions.at(newest)) < renewed(registration)) newest = fingerprint;
  if (chosen == newest_ && !says_else) return false;
  try {
    if (chosen != newest_ || newest == fingerprint) run(std::move(chosen));
  } catch (const std::exception&) {
    if (before)
      versions[fingerprint] = *before;
    else
      versions.erase(fingerprint);
    if (versions.empty()) known_.erase(participant);
    throw;
  }
  if (before && says_else)
    std::erase_if(joined_, [&](const auto& joined) {
      const auto spoken = joined.first.find(participant);
      return joined.first != newest_ && spoken != joined.first.end() && spoken->second == fingerprint;
    });
  return true;
}

bool Choreographies::retire(const std::string& participant) {
  auto chosen = newest_;
  if (chosen.erase(participant) == 0) return false;
  try {
    run(std::move(chosen));
  } catch (const std::exception&) {  // somebody's copy of its events is older than what another one hears
    return false;
  }
  return true;
}

void Choreographies::remember(const v1::Registration& registration) {
  known_[registration.participant()].try_emplace(registration.fingerprint(), registration);
}

void Choreographies::run(Fingerprints chosen) {
  auto joined = chosen.empty() ? nullptr : join(chosen);
  if (chosen.size() != newest_.size()) joined_.clear();  // nobody asks any more for what is without it, or with it
  if (joined) joined_[chosen] = std::move(joined);
  newest_ = std::move(chosen);
}

std::shared_ptr<const Choreography> Choreographies::of(const Fingerprints& spoken) {
  if (newest_.empty()) return nullptr;
  auto chosen = newest_;
  for (const auto& [participant, fingerprint] : spoken)
    if (const auto known = known_.find(participant); known != known_.end() && known->second.contains(fingerprint))
      chosen[participant] = fingerprint;
  auto found = joined_.find(chosen);
  if (found == joined_.end()) {
    std::shared_ptr<const Choreography> joined;
    try {
      joined = join(chosen);
    } catch (const std::exception&) {  // they never ran beside one another: what runs now has to do
    }
    found = joined_.emplace(std::move(chosen), std::move(joined)).first;
  }
  return found->second ? found->second : joined_.at(newest_);
}

std::shared_ptr<const Choreography> Choreographies::join(const Fingerprints& chosen) const {
  std::vector<v1::Registration> registrations;
  auto externals = external_;
  std::erase_if(externals, [&](const auto& external) { return chosen.contains(external.participant()); });
  for (const auto& [participant, fingerprint] : chosen)
    (fingerprint == deploy::external_version ? externals : registrations).push_back(known_.at(participant).at(fingerprint));
  checker::Contracts contracts(deploy::newest_contracts(registrations), "the registry of contracts");
  if (const auto& faults = contracts.reading().faults; !faults.empty())
    throw Error(Disposition::park, faults.front().location.file + ": " + faults.front().what);
  for (const auto& external : externals) {
    registrations.insert(registrations.begin(), external);
    try {
      checker::Contracts completed(deploy::newest_contracts(registrations), "the registry of contracts");
      if (!completed.reading().faults.empty()) throw Error(Disposition::park, completed.reading().faults.front().what);
      contracts = std::move(completed);
    } catch (const std::exception&) {  // these versions predate the external service
      registrations.erase(registrations.begin());
    }
  }
  auto model = contracts.reading().model;
  restore_old_triggers(model);
  auto choreography = std::make_shared<Choreography>(std::move(contracts), std::move(model));
  choreography->fingerprints = chosen;
  return choreography;
}

void Choreographies::restore_old_triggers(contract::Model& model) const {
  std::set<std::string> emitted;
  for (const auto& participant : model.participants)
    for (const auto& step : participant.steps)
      for (const auto& name : step.emits()) emitted.insert(name);
  const auto old_trigger = [&](const contract::Step& step, const contract::EventType& trigger) {
    for (const auto& [fingerprint, version] : known_.at(step.participant))
      for (const auto& old : triggers_in(version, step))
        if (emitted.contains(old) && model.events.at(old).context == trigger.context &&
            std::ranges::count(step.triggers, old) == 0)
          return old;
    return trigger.name;
  };
  for (auto& participant : model.participants) {
    if (!known_.contains(participant.name) || known_.at(participant.name).size() < 2) continue;
    for (auto& step : participant.steps)
      for (auto& trigger : step.triggers)
        if (!emitted.contains(trigger)) trigger = old_trigger(step, model.events.at(trigger));
  }
}

}  // namespace quadrille::tracker
