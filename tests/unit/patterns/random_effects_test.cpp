// The property test of effects on the runtime with in-memory ports.
#include "support/patterns/random_effects.hpp"

#include "core/random.hpp"
#include "runtime/control/acts.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

#include <deque>
#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using quadrille::testing::World;

/// It has neither SQL nor transactions of a caller: a row is a counted resource, and `submit` is an ordinary command.
class MemoryStage final : public Stage {
 public:
  explicit MemoryStage(std::uint32_t seed) : ids_(seed), random_(seed) {
    world_->broker().decide_fates([this](const std::string& consumer, const Message& message) {
      using Fate = memory::MemoryBroker::Fate;
      const auto dice = random_() % 6;
      if (dice == 0) return Fate{.lost = std::chrono::milliseconds(1 + random_() % 60'000)};
      return Fate{.twice = dice == 1 && doubled_.insert(consumer + message.headers.at("Nats-Msg-Id")).second};
    });
    timeout_ = seed % 5 == 0 ? 40s : 100s;  // an orchestrator then sends some commands again
  }

  std::chrono::seconds timeout() const override { return timeout_; }
  void add(Participant& participant, const contract::Participant& declared,
           google::protobuf::MessageFactory&) override {
    auto& role = roles_.emplace_back(participant);
    for (const auto& step : declared.steps)
      if (step.start == contract::Start::command) role.notice_steps.insert(step.name);
    auto& versions = instances_[declared.name];
    if (versions.empty())
      world_->add(role);
    else
      world_->add_version(role);
    versions.emplace_back(world_->instances().back().get(), &role);
  }
  void clear() override {
    world_.reset();
    roles_.clear();
  }
  Answer send(const Command& command, int version) override {
    const auto [instance, role] = instances_.at(command.participant).at(version);
    if (command.via == Via::notice) {
      const runtime::Notice notice{&role->part.step(command.step), command.message->SerializeAsString(),
                                   runtime::string_field(*command.message, "id"), command.idempotency_key, 24h};
      return instance->loops->notices().accept(std::span(&notice, 1)) ? Answer::accepted : Answer::send_again;
    }
    const auto request = runtime::library_request(*command.message, command.idempotency_key);
    const auto response = instance->loops->commands().run(role->part.step(command.step), *command.message, request);
    if (response.status < 300) return Answer::accepted;
    return response.status == 503 ? Answer::send_again : Answer::refused;
  }
  bool pass() override {
    world_->advance(30s);
    // A gap of more than a minute parks its message until an operator retries it.
    for (const auto& actor : world_->actors()) {
      const auto& name = actor->role.part.name();
      runtime::Acts acts(actor->store, world_->clock(), {name, ""}, {"ada", "a long gap"});
      const auto stuck = actor->store.begin()->pending().look(name, {.stuck = true}, 100);
      for (const auto& message : stuck) static_cast<void>(acts.retry(message.message_id));
    }
    return ++rounds_ < 120;
  }
  void interrupt(const std::string& participant, int version) override {
    auto& instance = *instances_.at(participant).at(version).first;
    world_->stop(instance, false);
    world_->start(instance);
  }
  void fail_a_commit() override { world_->crash_before_next_commit(); }
  void retire(const std::string& participant) override { world_->stop(*instances_.at(participant).at(0).first, true); }
  void write(Step& step, const std::string& path) override {
    static_cast<void>(step.add(resource_of(path), 1));
    step.keep_changes();
  }
  std::int64_t rows(const std::string& participant, const std::string& path) override {
    return store(participant).begin()->quantities().find(resource_of(path)).value_or(Quantities::Quantity{}).total;
  }
  Store& store(const std::string& participant) override { return world_->actor(participant).store; }
  std::vector<std::string> published(const std::string& subject) override {
    std::vector<std::string> bodies;
    for (auto& message : world_->broker().messages())
      if (message.subject == subject) bodies.push_back(std::move(message.payload));
    return bodies;
  }
  void publish(const std::string& subject, const std::string& body) override {
    static_cast<void>(world_->broker().publish(std::vector{Message{subject, {{"Nats-Msg-Id", subject + body}}, body}}));
  }

 private:
  static std::string resource_of(const std::string& path) { return std::to_string(std::hash<std::string>()(path)); }

  SeededRandom ids_;
  std::mt19937 random_;
  std::chrono::seconds timeout_{};
  std::set<std::string> doubled_;
  std::deque<quadrille::testing::Role> roles_;
  std::unique_ptr<World> world_ = std::make_unique<World>();
  std::map<std::string, std::vector<std::pair<World::Instance*, quadrille::testing::Role*>>> instances_;
  int rounds_ = 0;
};

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(RandomEffects, HappenOnceAndAreReversedInCancelledSagas) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  std::set<std::string> features;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 100 : std::stoul(wanted)); ++seed) {
    MemoryStage stage(seed);
    auto run = run_effects(stage, seed);
    EXPECT_THAT(run.violations, ::testing::IsEmpty()) << "seed " << seed << run.outline;
    features.merge(run.features);
  }
  EXPECT_THAT(features, ::testing::IsSupersetOf({"shared", "command", "delay", "loop", "join", "fan-out", "external",
                                                 "orchestration", "Confirm", "Poke", "Announce", "notice", "reversal",
                                                 "resend after 503", "client gives up"}));
}

}  // namespace
}  // namespace patterns
