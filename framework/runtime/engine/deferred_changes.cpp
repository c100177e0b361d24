#include "runtime/engine/deferred_changes.hpp"

#include "ports/pipeline.hpp"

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

DeferredChanges::DeferredChanges(StepEnvironment& environment, Transaction& transaction, std::span<const JobPtr> jobs)
    : transaction_(transaction),
      resources_(reader_without_locks(transaction.quantities()), environment.balances, sagas_with_steps(jobs)) {}

bool DeferredChanges::add(const JobPtr& job, const Deferred& deferred) {
  for (const auto& change : deferred.changes) {
    if (const auto* statement = std::get_if<DeferredStatement>(&change)) {
      statements_.push_back(statement);
      authors_.push_back(job);
    } else if (const auto* use = std::get_if<ResourceUse>(&change)) {
      if (!use_resource(job, *use)) return false;
    }
  }
  return true;
}

bool DeferredChanges::use_resource(const JobPtr& job, const ResourceUse& use) {
  if (resource_users_.empty()) resources_.lock_distrusted(transaction_.quantities());
  resource_users_.emplace_back(use.resource, job);
  return resources_.apply(use) == use.result;
}

std::vector<JobPtr> DeferredChanges::send_statements(Pipeline* pipeline) {
  if (pipeline != nullptr && pipeline->assume_sent(statements_)) return {};
  auto [wrong, failed, is_about_data] = transaction_.send_deferred(statements_);
  if (failed) {
    // A lock, a time limit or a missing privilege would stop the other jobs' statements on that table too.
    const auto& table = statements_[*failed]->write.table;
    for (std::size_t i = 0; i < statements_.size(); ++i) {
      const bool would_fail_too = !is_about_data && statements_[i]->write.table == table;
      if (i == *failed || would_fail_too) wrong.push_back(i);
    }
  }
  std::vector<JobPtr> outdated;
  for (const auto index : wrong) {
    const auto& author = authors_[index];
    if (author->result.decision() == nullptr) continue;  // it runs again already, and its statements are gone
    // Changed rows only need an early lock. After an error, every job here runs without predictions, which suits both.
    const bool rows_have_changed = !failed && statements_[index]->repeats_query;
    author->run_again(rows_have_changed ? Rerun::rows_changed : Rerun::wrong_prediction);
    outdated.push_back(author);
  }
  return outdated;
}

void DeferredChanges::write_resources() {
  if (!resources_.settlement().resources.empty()) transaction_.quantities().write(resources_.settlement());
}

std::vector<JobPtr> DeferredChanges::users_of(const std::string& resource) const {
  std::vector<JobPtr> users;
  for (const auto& [name, job] : resource_users_)
    if (name == resource) users.push_back(job);
  return users;
}

}  // namespace quadrille::runtime
