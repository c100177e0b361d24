#include "tracker/projection/external_contracts.hpp"

#include "checker/load.hpp"
#include "replay/cases/descriptors.hpp"

namespace quadrille::tracker {

std::vector<quadrille::v1::Registration> external_contracts(const std::filesystem::path& path) {
  const checker::Contracts contracts(std::vector{path}, {});
  if (const auto& faults = contracts.reading().faults; !faults.empty())
    throw std::runtime_error(faults.front().location.file + ": " + faults.front().what + "; run `quadrille check`");
  std::vector<quadrille::v1::Registration> registrations;
  for (const auto& participant : contracts.reading().model.participants) {
    if (!participant.external) continue;
    auto& registration = registrations.emplace_back();
    registration.set_participant(participant.name);
    *registration.mutable_contract() =
        cases::descriptors_of(*contracts.pool().FindServiceByName(participant.service)->file());
  }
  return registrations;
}

}  // namespace quadrille::tracker
