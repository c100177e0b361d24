#include "operations/recover/recover.hpp"

#include "app/recovery/broker_claim.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "local_servers/embedded/tool_environment.hpp"
#include "operations/recover/erased_sagas.hpp"
#include "operations/recover/lost_copies.hpp"
#include "operations/recover/missed_expiry.hpp"
#include "operations/recover/restore.hpp"
#include "operations/recover/stream_comparison.hpp"
#include "operations/recover/topology_repair.hpp"
#include "operations/recover/unrecorded_events.hpp"

#include <algorithm>
#include <thread>

namespace quadrille::recover {
namespace {

void rerun_steps(const Database& database, const std::string& program) {
  const auto environment = embedded::tool_environment(
      {{"QUADRILLE_DATABASE_URL", database.url}, {"QUADRILLE_PARTICIPANT", database.participant.name}});
  embedded::ChildProcess child({.arguments = {program, "restore-effects"}, .environment = environment});
  if (child.wait(std::chrono::days(7)) != 0)
    throw Error(Disposition::stop,
                program + " restore-effects failed; --program must name the program of " + database.participant.name);
}

/// Prints what is left for an operator. Returns true if the participant may start.
bool review(const Deployment& deployment, const Database& database) {
  const auto& name = database.participant.name;
  const auto items =
      query(*database.store, "SELECT saga_id, step, reason FROM quadrille.unproven ORDER BY position, reason");
  if (items.empty()) return true;
  for (const auto& item : items)
    deployment.print(name + ": review " + item[1] + (item[0].empty() ? "" : " of saga " + item[0]) + ": " + item[2]);
  if (!deployment.options.accept) {
    deployment.print(name + ": correct these " + std::to_string(items.size()) +
                     " items (see \"Review items\" in recovery.md), then repeat with --apply --accept");
    return false;
  }
  query(*database.store,
        "WITH accepted AS (DELETE FROM quadrille.unproven RETURNING *), "
        "given_up AS (UPDATE quadrille.identity SET accepted_until = now() WHERE EXISTS (SELECT FROM accepted WHERE "
        "step = 'events')) "
        "INSERT INTO quadrille.audit (who, act, consumer, message_id, why) "
        "SELECT 'quadrille recover', 'accept', $1, '', concat(step, ' of saga ' || nullif(saga_id, ''), ': ', reason) "
        "FROM accepted",
        {name});
  deployment.print(name + ": accepted " + std::to_string(items.size()) + " items");
  if (std::ranges::any_of(items, [](const auto& item) { return item[1] == "erasure"; }))
    deployment.print(name + ": erased values may remain until you repeat the erasures that these items name");
  return true;
}

struct DatabaseFindings {
  bool lost_commits = false;
  bool open_review = false;
  bool rows_intact = true;  ///< no export is missing, and nothing erased or expired is back
};

/// An interrupted erasure, or a backup from the middle of one, still has the values. Only the owner can see that.
bool has_finished_erasures(const Deployment& deployment, const Database& database) {
  auto& store = *database.store;
  if (query(store, "SELECT 1 WHERE has_table_privilege(to_regclass('quadrille.erasure_evidence'), 'SELECT')").empty())
    return true;
  const auto people = query(store, "SELECT DISTINCT reference FROM quadrille.erasure_evidence");
  for (const auto& person : people)
    deployment.print(database.participant.name + ": an erasure is unfinished; repeat `quadrille erase --reference " +
                     person[0] + "`");
  return people.empty();
}

DatabaseFindings check_databases(const Deployment& deployment, erasure::Decisions& erasures) {
  const auto& options = deployment.options;
  // Every database has all erasures, so one restore loses none.
  for (const auto& [name, database] : deployment.databases) erasures.read(*database.store);
  auto unrecorded = find_unrecorded(deployment, erasures);
  DatabaseFindings findings;
  for (const auto& [name, database] : deployment.databases) {
    auto& events = unrecorded[name];
    std::set<std::string> restored;
    for (const auto& event : events) restored.insert(event.id);
    const bool was_restored = !events.empty() || has_lost_commits(deployment, database);
    if (was_restored) {
      deployment.print(name + ": the database has lost commits; " + std::to_string(events.size()) +
                       " of its missing events are in the streams or archives");
      const auto takes_callbacks = [](const contract::Step& step) {
        return step.start == contract::Start::command && !step.continues.empty() && !step.cancels;
      };
      if (std::ranges::any_of(database.participant.steps, takes_callbacks))
        deployment.print(name +
                         ": acknowledged webhooks and unfinished withdrawals may be missing; have your providers "
                         "resend their webhooks since the backup, and check the payments of cancelled sagas");
      if (options.apply) restore(deployment, database, std::move(events));
      findings.lost_commits = !options.apply;
    }
    // Exports and reruns would spread the values again.
    findings.rows_intact &= keep_erased(deployment, database, erasures, was_restored);
    findings.rows_intact &= check_copies(deployment, database, std::move(restored));
    if (options.apply && options.programs.contains(name)) rerun_steps(database, options.programs.at(name));
    if (!review(deployment, database)) findings.open_review = true;
  }
  findings.rows_intact &= catch_up_with_expiry(deployment);
  return findings;
}

/// `EVT` skips the reused sequence numbers of a stream that was shortened. A new `EVT` copies everything.
void rebuild_copy(const Deployment& deployment, bool databases_complete) {
  if (!databases_complete || deployment.databases.size() < deployment.model.participants.size())
    return deployment.print(
        "EVT may hold the only copy of some events. Archive it, delete it, and repeat this command");
  deployment.print("recreating EVT from the other streams");
  auto topology = deployment.topology;
  if (const auto old = deployment.admin.stream(topology, topology.stream)) topology.max_age = old->max_age;
  deployment.admin.remove(topology.stream);
  std::this_thread::sleep_for(std::chrono::seconds(1));  // nats-server 2.9 removes the files in the background
  deployment.admin.create_missing(topology);
}

/// Repairs until a comparison finds nothing, or the differences stop shrinking.
bool check_streams(const Deployment& deployment, bool databases_complete) {
  constexpr int max_fruitless = 6;
  std::size_t previous = SIZE_MAX;
  for (int fruitless = 0; fruitless < max_fruitless;) {
    const auto faults = check_topology(deployment);
    StreamComparison comparison(deployment);
    const auto differences = faults + comparison.run();
    if (!deployment.options.apply) return differences == 0;
    if (differences == 0) {
      comparison.confirm();
      return true;
    }
    if (differences >= std::exchange(previous, differences)) {
      for (const auto& name : deployment.streams()) deployment.admin.forget_message_ids(deployment.topology, name);
      if (++fruitless == 2 && comparison.uncopied() > 0) rebuild_copy(deployment, databases_complete);
      std::this_thread::sleep_for(std::chrono::seconds(fruitless - 1));
    }
    deployment.print_once("Verifying the repair");
  }
  return false;
}

std::string conclusion(const Deployment& deployment, bool intact, bool open_review) {
  std::string omitted;
  for (const auto& participant : deployment.model.participants)
    if (!participant.external && !deployment.databases.contains(participant.name))
      omitted += (omitted.empty() ? "" : ", ") + participant.name;
  const auto scope = omitted.empty() ? "" : " Not compared: " + omitted + ". Add a --database-url for each.";
  if (!intact)
    return (deployment.options.apply
                ? "The recovery is incomplete: differences remain. Repeat without --apply to list them."
                : "Repeat with --apply to repair this.") +
           scope;
  if (open_review)
    return "Only the review remains: correct the items above, then repeat with --apply --accept." + scope;
  return omitted.empty() ? "Nothing is missing." : "The given databases match the streams." + scope;
}

}  // namespace

bool run(const contract::Model& model, const Options& options, std::ostream& out) {
  try {
    const Deployment deployment(model, options, out);
    // The databases come first: rewinding the consumers of a restored one would repeat its steps.
    deployment.print("Checking the databases");
    erasure::PersonalValues values(*options.types);
    erasure::Decisions erasures(values);
    const auto [lost_commits, open_review, rows_intact] = check_databases(deployment, erasures);
    deployment.print("Checking the streams and consumers");
    bool intact = check_streams(deployment, !lost_commits && !open_review) && !lost_commits && rows_intact;
    intact &= keep_erased_in_streams(deployment, erasures, intact && !open_review);
    for (const auto& [name, database] : deployment.databases) intact &= has_finished_erasures(deployment, database);
    for (const auto& [name, database] : deployment.databases)
      if (options.apply)
        recovery::BrokerClaim(name, *database.store, deployment.admin, deployment.topology).renew([] { return true; });
    deployment.print(conclusion(deployment, intact, open_review));
    return intact && !open_review;
  } catch (const jetstream::Forbidden& error) {
    throw Error(Disposition::stop, std::string(error.what()) + ": log in as the owner of the streams (deployer)");
  }
}

}  // namespace quadrille::recover
