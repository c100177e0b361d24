#include "checker/evolution/evolution.hpp"

#include <algorithm>
#include <map>

namespace quadrille::evolution {
namespace {

checker::Finding conflict(const contract::Location& location, const std::string& about, std::string message,
                          std::string fix) {
  return {"QDR174", checker::Severity::error, location, std::move(message), std::move(fix), {}, {about}, ""};
}

std::string steps_file(const Version& version, const contract::Participant& participant) {
  return std::string(version.pool.FindServiceByName(participant.service)->file()->name());
}

v1::BrokerStream::Retention effective_retention(const contract::BrokerStream& stream) {
  return stream.retention == v1::BrokerStream::RETENTION_UNSPECIFIED ? v1::BrokerStream::LIMITS : stream.retention;
}

}  // namespace

std::vector<checker::Finding> deployment_conflicts(const Version& before, const Version& after) {
  std::vector<checker::Finding> findings;
  std::map<std::string, std::string> file_owners;  // the participants that stay deployed as they are
  for (const auto& old : before.model.participants)
    if (!old.external && after.model.find_participant(old.name) == nullptr)
      file_owners[steps_file(before, old)] = old.name;
  for (const auto& now : after.model.participants) {
    if (now.external) continue;
    if (const auto owner = file_owners.find(steps_file(after, now)); owner != file_owners.end())
      findings.push_back(conflict(now.location, now.name + "/file",
                                  now.name + " and the deployed participant " + owner->second +
                                      " are both declared in a file named " + owner->first +
                                      ": the contract registry cannot hold both",
                                  "rename the file, or run `quadrille retire` for " + owner->second + " first"));
    const auto* old = before.model.find_participant(now.name);
    if (old != nullptr && !old->external && old->from_beginning != now.from_beginning &&
        std::ranges::find_first_of(old->hears, now.hears) != old->hears.end())
      findings.push_back(conflict(
          now.location, now.name + "/start_from",
          now.name + " changes start_from: JetStream cannot change the deliver policy of its existing consumers",
          "keep start_from, or stop the participant and delete its consumers before the deployment"));
  }
  for (const auto& now : after.model.streams) {
    const auto old = std::ranges::find(before.model.streams, now.name, &contract::BrokerStream::name);
    if (old != before.model.streams.end() && effective_retention(*old) != effective_retention(now))
      findings.push_back(conflict(
          now.location, now.name + "/retention",
          "stream " + now.name + " changes its retention policy, which JetStream can refuse for an existing stream",
          "declare a new stream and move the consumers to it"));
  }
  return findings;
}

}  // namespace quadrille::evolution
