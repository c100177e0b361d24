#include "runtime/engine/commit/deferred_resources.hpp"

namespace quadrille::runtime {
namespace {

std::vector<std::string> sagas_with_steps(std::span<const JobPtr> jobs) {
  std::vector<std::string> sagas;
  for (const auto& job : jobs)
    if (!job->about.steps.empty()) sagas.push_back(job->saga_id());
  return sagas;
}

BatchResources::Reader reader_without_locks(Quantities& stored) {
  return [&stored](auto names, auto sagas) { return stored.read(names, sagas, false); };
}

}  // namespace

DeferredResources::DeferredResources(StepEnvironment& environment, Transaction& transaction,
                                     std::span<const JobPtr> jobs)
    : transaction_(transaction),
      resources_(reader_without_locks(transaction.quantities()), environment.balances, sagas_with_steps(jobs)) {}

bool DeferredResources::add(const JobPtr& job, const Deferred& deferred) {
  return std::ranges::all_of(deferred.resources, [&](const ResourceUse& use) { return use_resource(job, use); });
}

bool DeferredResources::use_resource(const JobPtr& job, const ResourceUse& use) {
  if (resource_users_.empty()) resources_.lock_distrusted(transaction_.quantities());
  resource_users_.emplace_back(use.resource, job);
  return resources_.apply(use) == use.result;
}

void DeferredResources::write_resources() {
  if (!resources_.settlement().resources.empty()) transaction_.quantities().write(resources_.settlement());
}

std::vector<JobPtr> DeferredResources::users_of(const std::string& resource) const {
  std::vector<JobPtr> users;
  for (const auto& [name, job] : resource_users_)
    if (name == resource) users.push_back(job);
  return users;
}

}  // namespace quadrille::runtime
