#include "operations/recover/unrecorded_events.hpp"

#include "operations/recover/saga_rows.hpp"

#include <regex>

namespace quadrille::recover {

std::map<std::string, std::vector<Event>> find_unrecorded(const Deployment& deployment, erasure::Decisions& erasures) {
  static const std::regex uuid("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  std::map<std::string, std::vector<Event>> unrecorded;
  std::map<std::string, std::vector<Event>> batches;
  std::set<std::string> found;
  const auto look_up = [&](const std::string& participant) {
    auto& store = *deployment.databases.at(participant).store;
    const auto batch = std::exchange(batches[participant], {});
    const auto accepted = query_time(store, "SELECT accepted_until FROM quadrille.identity");
    Texts ids;
    for (const auto& event : batch) ids.push_back(event.id);
    std::set<std::string> recorded;
    for (const auto& place : store.begin()->events().find(ids)) recorded.insert(place.event.id);
    for (const auto& event : batch)
      if (!recorded.contains(event.id) && event.recorded_at > accepted && std::regex_match(event.id, uuid) &&
          found.insert(event.id).second)
        unrecorded[participant].push_back(event);
  };
  deployment.read_copies([&](const Event& event) {
    erasures.read(event);
    const auto recorder = recorder_of(deployment.model, event);
    if (!deployment.databases.contains(recorder)) return;
    batches[recorder].push_back(event);
    if (batches[recorder].size() >= 1'000) look_up(recorder);
  });
  for (const auto& [name, database] : deployment.databases) look_up(name);
  return unrecorded;
}

}  // namespace quadrille::recover
