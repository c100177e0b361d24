#include "operations/recover/running_steps.hpp"

#include "operations/erasure/stored_rows.hpp"
#include "operations/recover/catch_up.hpp"
#include "postgres/array_text.hpp"
#include "runtime/steps/folded.hpp"

#include <thread>

namespace quadrille::recover {
namespace {

void await_steps_in(const Deployment& deployment, const Database& database, std::set<std::string> keys,
                    const Texts& event_ids) {
  constexpr std::size_t keys_per_transaction = 200;  // each takes an advisory lock
  for (const auto& row : query(*database.store, "SELECT key FROM quadrille.attempts WHERE job = ANY ($1::text[])",
                               {postgres::array_of(event_ids)}))
    keys.insert(row[0]);
  await_progress([&]() -> std::string {
    erasure::in_pieces(std::exchange(keys, {}), keys_per_transaction, [&](const Texts& piece) {
      const auto locks = database.store->begin()->key_locks().lock(piece);
      keys.insert(locks.busy.begin(), locks.busy.end());
      for (const auto& [key, attempt] : locks.attempts)
        if (attempt.running && attempt.starts > 0) keys.insert(key);  // without starts, it is a parked step's
    });
    if (keys.empty()) return "";
    const auto running = database.participant.name + " is running a step on " + *keys.begin();
    deployment.print_once(running);
    return running + "; wait for its end";
  });
}

}  // namespace

bool is_running(const Database& database) {
  return query_number(*database.store,
                      "SELECT count(*) FROM quadrille.leases WHERE starts_with(name, 'instance/') AND "
                      "expires_at > now()") > 0;
}

void await_running_steps(const Deployment& deployment, const std::set<std::string>& keys, const Texts& event_ids) {
  std::this_thread::sleep_for(runtime::aggregate_lifetime + std::chrono::seconds(1));
  for (const auto& [name, database] : deployment.databases) await_steps_in(deployment, database, keys, event_ids);
}

}  // namespace quadrille::recover
