#include "tracker/projection/contract_watch.hpp"

#include "core/timestamp.hpp"
#include "operations/deploy/retire.hpp"
#include "ports/broker.hpp"
#include "postgres/array_text.hpp"
#include "postgres/session.hpp"
#include "support/deployment/registry.hpp"

#include <algorithm>
#include <vector>

namespace quadrille::tracker {
namespace {

using postgres::Session;
using postgres::Statement;

constexpr Statement read_all{"read contracts", "SELECT registration, retired FROM tracker.contract"};
constexpr Statement put{"store a contract",
                        "INSERT INTO tracker.contract (participant, fingerprint, registration) VALUES ($1, $2, "
                        "$3::bytea) ON CONFLICT (participant, fingerprint) DO UPDATE SET registration = "
                        "excluded.registration, retired = false"};
constexpr Statement put_retired{"store a retired participant",
                                "UPDATE tracker.contract SET retired = true WHERE participant = $1"};

}  // namespace

void load_contracts(postgres::Pool& pool, Choreographies& choreographies) {
  Session session(pool);
  const auto rows = session.run(read_all);
  std::vector<v1::Registration> registrations;
  std::vector<v1::Registration> retired;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    v1::Registration registration;
    if (registration.ParseFromString(postgres::from_bytea(rows.text(i, 0))))
      (rows.truth(i, 1) ? retired : registrations).push_back(std::move(registration));
  }
  for (const auto& registration : retired) {
    const auto runs = [&](const auto& other) { return other.participant() == registration.participant(); };
    if (std::ranges::none_of(registrations, runs)) static_cast<void>(choreographies.retire(registration.participant()));
    choreographies.remember(registration);
  }
  // As they came: each was joined with what ran then.
  std::ranges::sort(registrations, {}, [](const auto& one) { return to_time(one.renewed_at()); });
  for (const auto& registration : registrations) {
    try {
      static_cast<void>(choreographies.learn(registration));
    } catch (const std::exception&) {
      continue;  // if it still runs it is renewed, and then told
    }
  }
}

ContractWatch::ContractWatch(const jetstream::JetStreamSettings& settings, postgres::Pool& pool,
                             Choreographies& choreographies, const telemetry::Log& log)
    : settings_(settings), pool_(pool), choreographies_(choreographies), log_(log) {
  load_contracts(pool_, choreographies_);
}

/// Starts again with a registry that was recreated or restored. Returns false while there is none.
bool ContractWatch::follow_registry() {
  const auto bucket = Topology{}.registry;
  if (!follower_)
    follower_ = std::make_unique<jetstream::StreamFollower>(settings_, "KV_" + bucket, bucket_subject(bucket, ">"));
  try {
    const auto state = follower_->look();
    if (!state) return false;
    if (state->created != created_ || state->last < read_up_to_ || follower_->diverged()) {
      unread_ = deploy::read_external_registry(settings_);
      follower_->start_at(1);
      created_ = state->created;
      read_up_to_ = 0;
    }
    return true;
  } catch (const Error&) {
    created_.clear();
    return false;
  }
}

bool ContractWatch::look(bool checks_registry) {
  if ((checks_registry || created_.empty()) && !follow_registry()) return false;
  bool changed = false;
  for (; !unread_.empty(); unread_.pop_back()) changed = learn(unread_.back()) || changed;
  for (const auto& delivery : follower_->receive(100, std::chrono::milliseconds(1))) {
    read_up_to_ = delivery.sequence;
    if (const auto participant = deploy::retired_in(delivery)) {
      changed = retire(*participant) || changed;
      continue;
    }
    if (const auto registration = deploy::registration_in(delivery)) changed = learn(*registration) || changed;
  }
  return changed;
}

bool ContractWatch::learn(const v1::Registration& registration) {
  bool learned = false;
  try {
    learned = choreographies_.learn(registration);
  } catch (const std::exception& error) {
    log_.warn("skipping contract " + registration.fingerprint().substr(0, 12) + " of " + registration.participant() +
              ", which cannot be combined with the other deployed contracts: " + error.what());
  }
  if (learned) keep(registration);
  return learned;
}

bool ContractWatch::retire(const std::string& participant) {
  if (!choreographies_.retire(participant)) {
    if (choreographies_.newest_fingerprints().contains(participant))
      log_.warn(participant +
                " was retired and still counts as running: the other contracts cannot be combined without it");
    return false;
  }
  log_.info(participant + " is retired");
  Session session(pool_);
  session.run(put_retired, {participant});
  session.commit();
  return true;
}

void ContractWatch::keep(const v1::Registration& registration) {
  Session session(pool_);
  session.run(put, {registration.participant(), registration.fingerprint(),
                    postgres::to_bytea(registration.SerializeAsString())});
  session.commit();
}

}  // namespace quadrille::tracker
