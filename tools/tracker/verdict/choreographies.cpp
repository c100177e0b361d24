#include "tracker/verdict/choreographies.hpp"

#include "core/timestamp.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/registry.hpp"

#include <optional>

namespace quadrille::tracker {

Choreography::Choreography(checker::Contracts joined)
    : contracts(std::move(joined)), declared(contracts.reading().model) {}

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
  for (const auto& [participant, fingerprint] : chosen) registrations.push_back(known_.at(participant).at(fingerprint));
  checker::Contracts contracts(deploy::newest_contracts(registrations), "the registry of contracts");
  if (const auto& faults = contracts.reading().faults; !faults.empty())
    throw Error(Disposition::park, faults.front().location.file + ": " + faults.front().what);
  for (const auto& external : external_) {
    if (chosen.contains(external.participant())) continue;
    registrations.insert(registrations.begin(), external);
    try {
      checker::Contracts completed(deploy::newest_contracts(registrations), "the registry of contracts");
      if (!completed.reading().faults.empty()) throw Error(Disposition::park, completed.reading().faults.front().what);
      contracts = std::move(completed);
    } catch (const std::exception&) {  // these versions predate the external service
      registrations.erase(registrations.begin());
    }
  }
  auto choreography = std::make_shared<Choreography>(std::move(contracts));
  choreography->fingerprints = chosen;
  return choreography;
}

}  // namespace quadrille::tracker
