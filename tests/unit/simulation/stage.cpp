#include "unit/simulation/stage.hpp"

#include "unit/simulation/variation.hpp"
#include "unit/simulation/verdict.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace simulation {

using namespace quadrille;
using namespace quadrille::testing;
using std::chrono::milliseconds;

Stage::Stage(SimulatedSystem& system, Flaw flaw, std::uint64_t seed)
    : World(settings_of(seed)), system_(system), flaw_(flaw), page_(settings_of(seed).batch) {
  for (const auto& member : system.members()) {
    auto& role = member.role;
    ledgers_.push_back(std::make_unique<Ledger>(role.part.name(), history_));
    auto& ledger = *ledgers_.back();
    role.witness.on_run([this, &ledger](const StepRun& run) {
      // Only its events tie a run to the transaction that commits it.
      (run.said.empty() ? history_.runs : ledger.runs[acting() ? owner() : ""]).push_back(run);
    });
    add(role, instances_of_each);
    actors().back()->store.on_moment([this, &ledger](memory::MemoryStore::Moment moment) {
      if (moment == memory::MemoryStore::Moment::after_commit) ledger.committed();
      reached(static_cast<Moment>(moment));
    });
    if (member.database == nullptr) continue;
    actors().back()->store.use_tables_of(*member.database);
  }
  broker().on_moment([this](memory::MemoryBroker::Moment moment) {
    reached(static_cast<Moment>(static_cast<std::size_t>(moment) + 3));
  });
  broker().decide_fates([this](const std::string&, const Message&) { return next_fate(); });
  system.begin(*this, seed);
}

Stage::~Stage() {
  for (const auto& instance : instances()) stop(*instance, false);
  for (const auto& actor : actors()) actor->role.witness.on_run({});
}

Store& Stage::store_of(const Instance& instance) {
  if (instance.actor == stores_.size()) {
    auto& inner = actors()[instance.actor]->store;
    stores_.push_back(std::make_unique<WatchedStore>(inner, *ledgers_[instance.actor], history_, flaw_, page_,
                                                     [this] { return acting() ? owner() : std::string(); }));
    brokers_.push_back(std::make_unique<WatchedBroker>(broker(), *stores_.back(), flaw_));
  }
  return *stores_[instance.actor];
}

Broker& Stage::broker_of(const Instance& instance) {
  static_cast<void>(store_of(instance));
  return *brokers_[instance.actor];
}

void Stage::stock(const std::string& participant, const std::string& resource, std::int64_t amount) {
  const auto index = actor(participant).instances.front() / instances_of_each;
  ledgers_[index]->books.open(resource, amount);
  const auto transaction = stores_[index]->begin();
  static_cast<void>(transaction->quantities().add(resource, amount));
  transaction->commit();
}

Stage::Instance* Stage::reach(const std::string& participant) {
  auto& wanted = actor(participant);
  const auto running = std::ranges::find_if(wanted.instances, [this](auto i) { return instances()[i]->loops != nullptr; });
  if (running == wanted.instances.end()) return nullptr;
  wanted.store.fail_next_commit(memory::MemoryStore::Fault::none);
  return instances()[*running].get();
}

void Stage::reached(Moment moment) {
  if (acting() == nullptr) return;
  const auto ambush = std::ranges::find_if(ambushes_, [&](Ambush& waiting) {
    return waiting.what.what == static_cast<std::size_t>(moment) && waiting.before-- == 0;
  });
  if (ambush == ambushes_.end()) return;
  const auto what = ambush->what;
  ambushes_.erase(ambush);
  if (what.act == Act::sleep_at && moment == Moment::before_commit) return;  // the store lets nobody else in meanwhile
  ++faults_[what.act];
  if (what.act == Act::crash_at) throw Crash{};
  advance(milliseconds(what.number));
}

Stage::Fate Stage::next_fate() {
  const auto planned = std::ranges::find_if(fates_, [](PlannedFate& fate) { return fate.before-- == 0; });
  if (planned == fates_.end()) return {};
  const auto fate = planned->fate;
  fates_.erase(planned);
  ++faults_[fate.twice ? Act::twice : Act::lose];
  return fate;
}

void Stage::perform(const Decision& decision) {
  const auto& [act, who, what, number] = decision;
  const auto of_instance = [&, place = who]() -> Instance& { return *instances().at(place); };
  const auto& failing_steps = system_.roster().failing_steps;
  switch (act) {
    case Act::place:
    case Act::customer:
      return system_.act(*this, decision);
    case Act::step:
      return step_alone(of_instance(), all_loops.at(what));
    case Act::advance:
      return advance(milliseconds(number));
    case Act::wait:
      return clock().set(clock().now() + milliseconds(number));
    case Act::crash:
      if (of_instance().loops) ++faults_[act];
      return stop(of_instance(), false);
    case Act::start:
      if (!of_instance().loops) start(of_instance());
      return;
    case Act::freeze:
      ++faults_[act];
      of_instance().frozen = true;
      return;
    case Act::wake:
      of_instance().frozen = false;
      return;
    case Act::crash_at:
    case Act::sleep_at:
      ambushes_.push_back({decision, who});
      return;
    case Act::lose:
      fates_.push_back({{.lost = milliseconds(number)}, who});
      return;
    case Act::twice:
      fates_.push_back({{.twice = true}, who});
      return;
    case Act::lose_answers:
      ++faults_[act];
      return broker().lose_answers(static_cast<std::size_t>(number));
    case Act::lose_acks:
      ++faults_[act];
      return broker().lose_acks(static_cast<std::size_t>(number));
    case Act::fail_commit:
      ++faults_[act];
      return actors().at(who)->store.fail_next_commit(what == 0 ? memory::MemoryStore::Fault::before_commit
                                                                : memory::MemoryStore::Fault::after_commit);
    case Act::fail_step:
      ++faults_[act];
      return actor(failing_steps[what].participant)
          .role.witness.fail(failing_steps[what].step, static_cast<std::uint32_t>(number),
                             "failure injected by the schedule");
  }
}

void Stage::step_alone(Instance& instance, Loop loop) {
  if (!instance.loops || instance.frozen) return;
  // Who lives has kept its leases, or takes what others have not.
  if (loop != Loop::leases && has_work(instance, Loop::leases) && !step(instance, Loop::leases)) return;
  step(instance, loop);
}

void Stage::come_to_rest() {
  ambushes_.clear();
  fates_.clear();
  broker().lose_answers(0);
  broker().lose_acks(0);
  for (const auto& failing : system_.roster().failing_steps) actor(failing.participant).role.witness.fail(failing.step, 0, {});
  for (const auto& actor : actors()) actor->store.fail_next_commit(memory::MemoryStore::Fault::none);
  for (const auto& instance : instances()) {
    if (!instance->loops) start(*instance);
    instance->frozen = false;
  }
  system_.recover(*this);
  constexpr int patience = 10'000;
  settle();
  for (int i = 0; i < patience; ++i) {
    const auto next = next_moment();
    if (!next) return;
    clock().set(*next);
    settle();
  }
  history_.find("does not become idle");
}

Outcome Stage::outcome() {
  std::vector<Judged> judged;
  for (std::size_t i = 0; i < actors().size(); ++i)
    judged.push_back({actors()[i]->role.part, actors()[i]->store, *ledgers_[i]});
  Outcome outcome{
      .findings = {}, .sagas = judge_end(judged, broker(), history_), .steps = history_.runs.size(), .faults = faults_};
  for (const auto& finding : system_.audit(*this)) history_.find(finding);
  outcome.findings = history_.findings;
  return outcome;
}

}  // namespace simulation
