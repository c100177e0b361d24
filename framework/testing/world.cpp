#include "testing/world.hpp"

#include "contract/external.hpp"
#include "contract/topology.hpp"
#include "core/envelope.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "history/supervision.hpp"
#include "runtime/exports/exports.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <limits>
#include <stdexcept>
#include <tuple>

namespace quadrille::testing {
namespace {

struct Stopped : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Adds one to a count while it lives.
class Counted {
 public:
  explicit Counted(int& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  int& count_;
};

TimePoint next_job(const World::Instance& instance, const VirtualClock& clock) {
  const auto next = instance.loops ? instance.loops->engine().next_start() : std::nullopt;
  return next ? clock.time_of(*next) : TimePoint::max();
}

bool is_catching_up(const World::Instance& instance) {
  return instance.loops && instance.loops->engine().environment().backlog.returned_at.load() != TimePoint::min();
}

std::span<const std::string> abilities(const World::Instance& instance) {
  if (!instance.loops) return {};
  return instance.loops->dispatcher().abilities();
}

bool has_unknown_call(Store& store, const std::string& command_hash) {
  const auto calls = store.begin()->calls().unknown(TimePoint::max(), std::numeric_limits<std::size_t>::max());
  return std::ranges::any_of(calls,
                             [&](const auto& call) { return call.is_pending() && call.command_hash == command_hash; });
}

/// A client is not told why a step has failed, but the author of a test needs to know.
std::string explanation_of(const http::Response& response) {
  if (response.cause.empty()) return response.body;
  return response.body + "\nThe cause: " + response.cause;
}

}  // namespace

Role::Role(Participant& participant, const std::map<std::string, std::chrono::milliseconds>& timeouts)
    : witness(participant),
      part(witness, timeouts),
      topology(contract::topology_of(part.declared())),
      instruments(part.name()),
      log(part.name(), telemetry::Level::off, telemetry::Format::text) {}

World::World(const Settings& settings) : settings_(settings), clock_(settings.beginning) {
  clock_.on_sleep([this](std::chrono::milliseconds length) { advance(length); });
}

void World::add(Role& role, std::size_t instances) {
  broker_.ensure(role.topology);
  broker_.ensure({.consumers = contract::external_consumers(role.part.model(), role.part.declared())});
  actors_.push_back(std::make_unique<Actor>(role, clock_));
  actors_.back()->store.on_moment([this, &actor = *actors_.back()](memory::MemoryStore::Moment moment) {
    if (moment == memory::MemoryStore::Moment::after_commit && actor.on_commit) actor.on_commit();
    if (moment != memory::MemoryStore::Moment::before_commit || acting_ == nullptr ||
        !std::exchange(crash_is_due_, false))
      return;
    restarts_ = true;
    throw Crash{};
  });
  for (std::size_t i = 0; i < instances; ++i) add_instance(actors_.size() - 1, nullptr);
}

World::Instance& World::add_version(Role& role) {
  broker_.ensure(role.topology);
  return add_instance(instances_[actor(role.part.name()).instances.front()]->actor, &role);
}

World::Instance& World::add_instance(std::size_t actor, Role* version) {
  auto instance = std::make_unique<Instance>();
  instance->actor = actor;
  instance->version = version;
  instance->name = actors_[actor]->role.part.name() + "-" + std::to_string(actors_[actor]->instances.size() + 1);
  start(*instance);
  actors_[actor]->instances.push_back(instances_.size());
  return *instances_.emplace_back(std::move(instance));
}

World::Actor& World::actor(const std::string& participant) {
  std::string names;
  for (const auto& actor : actors_) {
    if (actor->role.part.name() == participant) return *actor;
    names += (names.empty() ? "" : ", ") + actor->role.part.name();
  }
  throw std::runtime_error("no participant '" + participant + "' takes part; there are: " + names);
}

void World::start(Instance& instance) {
  auto& role = instance.version != nullptr ? *instance.version : actors_[instance.actor]->role;
  auto& store = store_of(instance);
  auto& broker = broker_of(instance);
  instance.source = std::make_unique<runtime::PollingSource>(store);
  instance.loops = std::make_unique<runtime::Loops>(
      role.part, runtime::Loops::Ports{store, *instance.source, broker, broker, clock_}, role.log, role.instruments,
      *this,
      runtime::Loops::Settings{.instance = instance.name,
                               .lease_time = settings_.lease_time,
                               .retry = settings_.retry,
                               .batch = settings_.batch,
                               .poll = std::chrono::milliseconds(0),
                               .drive = runtime::Drive::steps,
                               .step_limits = role.step_limits,
                               .tuning = settings_.tuning,
                               .notice_steps = role.notice_steps,
                               .catches_up = settings_.catches_up});
  instance.due.fill(TimePoint{});
  instance.frozen = false;
}

void World::stop(Instance& instance, bool leases_given_back) {
  if (!instance.loops) return;
  if (leases_given_back) {
    const auto transaction = actors_[instance.actor]->store.begin();
    transaction->leases().release(instance.loops->leases().owner());
    transaction->commit();
  }
  instance.loops.reset();
  instance.source.reset();
}

std::optional<std::chrono::milliseconds> World::go_round(Instance& instance, Loop loop) {
  switch (loop) {
    case Loop::leases:
      return instance.loops->leases().step();
    case Loop::dispatcher:
      return instance.loops->dispatcher().step();
    case Loop::sweeper:
      return instance.loops->housekeeper().step() ? instance.loops->sweeper().step() : std::nullopt;
    case Loop::relay:
      return instance.loops->relay().step();
  }
  return std::nullopt;
}

bool World::step(Instance& instance, Loop loop) {
  auto* const before = std::exchange(acting_, &instance);
  instance.busy = true;
  bool alive = true;
  try {
    const auto pause = go_round(instance, loop);
    instance.due[static_cast<std::size_t>(loop)] = clock_.now() + pause.value_or(std::chrono::milliseconds(0));
  } catch (const Crash&) {
    alive = false;
  }
  instance.busy = false;
  acting_ = before;
  if (!alive) stop(instance, false);
  if (!alive && std::exchange(restarts_, false)) start(instance);
  throw_if_stopped();
  return alive;
}

void World::throw_if_stopped() const {
  if (!stopped_because_.empty()) throw std::runtime_error("a participant has stopped permanently: " + stopped_because_);
}

bool World::has_work(const Instance& instance, Loop loop) {
  auto& actor = *actors_[instance.actor];
  switch (loop) {
    case Loop::leases:  // what nobody needs may run out
      return instance.due[0] <= clock_.now() &&
             (has_work(instance, Loop::dispatcher) || has_work(instance, Loop::relay));
    case Loop::dispatcher:
      return next_job(instance, clock_) <= clock_.now() ||
             actor.store.has_waiting_due(actor.role.part.name(), abilities(instance)) ||
             actor.store.has_waiting_due(runtime::notice_queue(actor.role.part.name())) ||
             broker_.has_delivery_for(actor.role.part.name() + "-");
    case Loop::sweeper:
      return actor.store.next_timer().value_or(TimePoint::max()) <= clock_.now() ||
             actor.store.has_waiting_due(timer_queue) || is_catching_up(instance);
    case Loop::relay:
      return settings_.relays && (actor.store.unpublished() > 0 ||
                                  actor.store.has_waiting_due(runtime::export_queue(actor.role.part.name())));
  }
  return false;
}

bool World::let_outsiders_act(bool is_quiet) {
  // A step or command that sleeps lets time pass, and so gets here before it has ended.
  if (acting_ != nullptr || commands_ > 0) return false;
  return std::ranges::any_of(outsiders_, [&](const Outsider& outsider) { return outsider(is_quiet); });
}

void World::settle() {
  for (auto before = changes();; before = changes()) {
    let_outsiders_act(false);
    for (const auto& instance : instances_)
      for (const auto loop : all_loops) {
        if (!instance->loops || instance->busy || instance->frozen || clock_.now() < instance->paused_until) break;
        if (!has_work(*instance, loop)) continue;
        step(*instance, loop);
        let_outsiders_act(false);
      }
    if (changes() == before && !let_outsiders_act(true)) return;
  }
}

void World::advance(std::chrono::milliseconds length, bool skips_retries) {
  const auto end = clock_.now() + length;
  settle();
  auto quiet_since = clock_.now();
  for (auto next = next_moment(); next && *next < end; next = next_moment()) {
    const auto changes = broker_.changes();
    const TimePoint earliest = clock_.now() + (clock_.now() - quiet_since) / 3;
    clock_.set(skips_retries ? std::clamp(earliest, *next, end) : *next);
    settle();
    if (broker_.changes() != changes) quiet_since = clock_.now();
  }
  clock_.set(end);
  settle();
}

std::optional<TimePoint> World::next_moment() {
  auto next = TimePoint::max();
  const auto note = [&](TimePoint time) {
    if (time > clock_.now()) next = std::min(next, time);
  };
  for (const auto time : wakes_) note(time);
  if (const auto due = broker_.next_redelivery()) note(clock_.time_of(*due));
  for (const auto& actor : actors_) {
    if (const auto due = actor->store.next_timer()) note(*due);
    if (const auto due = actor->store.next_waiting()) note(*due);
  }
  for (const auto& instance : instances_) {
    if (!instance->loops || instance->busy || instance->frozen) continue;
    note(instance->paused_until);
    if (clock_.now() < instance->paused_until) continue;
    note(instance->due[static_cast<std::size_t>(Loop::dispatcher)]);
    note(next_job(*instance, clock_));
    if (settings_.catches_up && has_work(*instance, Loop::sweeper)) note(clock_.now() + std::chrono::seconds(1));
    // What could be done now and is not waits for a lease, or for another try.
    const bool to_publish = has_work(*instance, Loop::relay);
    if (to_publish) note(instance->due[static_cast<std::size_t>(Loop::relay)]);
    if (to_publish || has_work(*instance, Loop::dispatcher)) note(instance->due[0]);
  }
  return next == TimePoint::max() ? std::nullopt : std::optional(next);
}

std::uint64_t World::changes() const {
  auto changes = broker_.changes();
  for (const auto& actor : actors_) changes += actor->store.commits();
  return changes;
}

std::string World::command(const google::protobuf::Message& command) {
  const std::string type(command.GetTypeName());
  for (const auto& actor : actors_)
    for (const auto& step : actor->role.part.declared().steps) {
      if (step.start != contract::Start::command || step.input != type) continue;
      const auto place =
          std::ranges::find_if(actor->instances, [&](auto i) { return instances_[i]->loops != nullptr; });
      if (place == actor->instances.end())
        throw Stopped("when: " + actor->role.part.name() + " is stopped and accepts no command");
      const Counted under_way(commands_);
      const runtime::CommandRequest request{
          .idempotency_key = new_uuid(), .hash = type, .trace_context = next_traceparent("")};
      const auto send = [&] {
        return instances_[*place]->loops->commands().run(actor->role.part.step(step.name), command, request);
      };
      constexpr int max_resends = 100;
      auto answer = send();
      for (int resends = 0; answer.status == 503 && resends < max_resends && has_unknown_call(actor->store, type);
           ++resends)
        answer = send();
      google::protobuf::Struct body;
      if ((answer.status != 201 && answer.status != 200) ||
          !google::protobuf::util::JsonStringToMessage(answer.body, &body).ok())
        throw Refused(answer.status, "when: " + type + " was not accepted: " + explanation_of(answer));
      return body.fields().at("saga_id").string_value();
    }
  throw std::runtime_error("when: " + type + " is not a command of any participant in this test, nor an event that they know from an absent one");
}

std::optional<World::Refused> World::try_command(const google::protobuf::Message& message) try {
  command(message);
  return std::nullopt;
} catch (const Refused& refused) {
  return refused;
} catch (const Stopped& stopped) {
  return Refused(503, stopped.what());
}

void World::publish_for_absent_participant(const Event& event) {
  of_absent_participants_.push_back(event);
  static_cast<void>(broker_.publish(std::vector{to_message(event)}));
}

std::vector<Event> World::recorded(const std::string& saga_id) {
  std::vector<Event> events;
  const auto take = [&](const Event& event) {
    if (saga_id.empty() || event.saga_id == saga_id) events.push_back(event);
  };
  std::ranges::for_each(of_absent_participants_, take);
  for (const auto& actor : actors_) actor->store.for_each_event(take);
  std::ranges::stable_sort(events, {}, [](const Event& event) { return std::tuple(event.recorded_at, event.hops); });
  return events;
}

contract::Model World::model() const {
  std::vector<const contract::Model*> models;
  models.reserve(actors_.size());
  for (const auto& actor : actors_) models.push_back(&actor->role.part.model());
  return history::joined(models);
}

history::Declared::Knowledge World::knowledge() const {
  using enum history::Declared::Knowledge;
  return of_absent_participants_.empty() ? all_participants : one_participant;
}

std::optional<history::State> World::state(const std::string& saga_id) {
  auto events = recorded(saga_id);
  if (saga_id.empty() || events.empty()) return std::nullopt;
  // Another saga can hold this one up only if it has been stuck. Copying all events for each saga would be slow.
  bool has_supervision = false;
  for (const auto& actor : actors_)
    actor->store.for_each_event([&](const Event& event) { has_supervision |= history::is_supervision(event); });
  const auto holdups = has_supervision ? history::holdups_of(recorded()) : std::vector<history::Holdup>();
  const auto all = model();
  const history::Declared declared(all, knowledge());
  return history::leading_part(history::standings(&declared, std::move(events), clock_.now(), holdups)).nominal_state;
}

}  // namespace quadrille::testing
