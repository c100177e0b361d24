// A property test of deployments: two versions of a random design run side by side, and no operator helps.
#include "checker/check.hpp"
#include "checker/evolution/evolution.hpp"
#include "checker/report.hpp"
#include "core/random.hpp"
#include "runtime/common/import_headers.hpp"
#include "support/patterns/random_design.hpp"
#include "support/patterns/random_participant.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>

#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using quadrille::testing::World;
namespace pb = google::protobuf;

/// One version of the contracts, with its programs.
struct Release {
  explicit Release(const RandomDesign& design) : outline(design.outline) {
    std::vector<const pb::FileDescriptor*> files;
    for (const auto& file : design.files)
      if (files.emplace_back(pool.BuildFile(file)) == nullptr) throw std::logic_error("invalid file " + file.name());
    reading = contract::read(files);
    for (const auto& declared : reading.model.participants)
      if (!declared.external)
        roles.try_emplace(declared.name, *code.emplace_back(random_participant(pool, declared, factory)));
  }

  std::string outline;
  pb::DescriptorPool pool{pb::DescriptorPool::generated_pool()};
  pb::DynamicMessageFactory factory;
  contract::Reading reading;
  std::vector<std::unique_ptr<Participant>> code;
  std::map<std::string, quadrille::testing::Role> roles;
};

class RollOut {
 public:
  enum class Course : std::uint8_t { stays_mixed, completes, is_rolled_back };

  RollOut(std::uint32_t seed, const std::set<std::string>& changes)
      : ids_(seed),
        random_(seed),
        old_(random_design(seed, {.for_calls = true, .for_changes = true})),
        new_(random_design(seed, {.for_calls = true, .for_changes = true, .changes = changes})) {}

  [[nodiscard]] const std::string& outline() const { return new_.outline; }

  /// The errors for which `quadrille can-deploy` says no.
  [[nodiscard]] std::string objections() const {
    const evolution::Version before{old_.reading.model, old_.pool};
    const evolution::Version after{new_.reading.model, new_.pool};
    std::vector<checker::Finding> errors;
    for (const auto& findings :
         {checker::check(new_.reading), evolution::wire_changes(before, after),
          evolution::command_changes(before, after), evolution::deployment_conflicts(before, after),
          evolution::flow_changes(before.model, after.model)})
      std::ranges::copy_if(findings, std::back_inserter(errors),
                           [](const auto& finding) { return finding.severity == checker::Severity::error; });
    return errors.empty() ? "" : checker::as_text(errors, false);
  }

  /// Returns how many sagas were stuck on the way.
  std::size_t run(Course course) {
    start_old();
    begin_sagas();
    for (auto& [name, role] : new_.roles)
      if (role.part.fingerprint() != old_.roles.at(name).part.fingerprint())
        added_.push_back(&world_.add_version(role));
    pass(3);
    for (auto rounds = 2 + random_() % 3; rounds > 0; --rounds) {
      begin_sagas();
      pass(1);
    }
    if (course == Course::is_rolled_back) roll_back_for_a_while();
    if (course != Course::stays_mixed)
      for (const auto* instance : added_) world_.stop(first_of(instance->actor), true);
    pass(120);
    EXPECT_THAT(unfinished(), ::testing::IsEmpty());
    for (const auto& actor : world_.actors())
      for (const auto& message : actor->store.begin()->pending().look(actor->role.part.name(), {}, 1))
        ADD_FAILURE() << actor->role.part.name() << " has a pending message: " << message.reason;
    const auto stuck = sagas_with("quadrille.v1.StepStuck");
    EXPECT_EQ(stuck, sagas_with("quadrille.v1.StepResumed"));
    EXPECT_TRUE(course == Course::is_rolled_back || stuck.empty());
    return stuck.size();
  }

 private:
  World::Instance& first_of(std::size_t actor) {
    return *world_.instances()[world_.actors()[actor]->instances.front()];
  }

  void start_old() {
    for (auto& [name, role] : old_.roles) {
      world_.add(role);
      const auto transaction = world_.actor(name).store.begin();
      if (transaction->quantities().add("stock", 100)) transaction->commit();
    }
  }

  int send(Release& release, World::Instance& instance, const std::string& name, const std::string& id) {
    const auto& part = release.roles.at("p0").part;
    const auto& step = part.step(name);
    const auto command = part.parse(step.declared->input, "");
    identify(*command, id);
    const auto request = runtime::library_request(*command, std::to_string(++commands_));
    return instance.loops->commands().run(step, *command, request).status;
  }

  void begin_sagas() {
    auto& old = *world_.instances()[world_.actor("p0").instances.front()];
    auto& newest = *world_.instances()[world_.actor("p0").instances.back()];
    for (int i = 0; i < 2; ++i) {
      const auto id = "saga" + std::to_string(++commands_);
      EXPECT_EQ(send(old_, old, "Begin", id), 201);
      if (&newest == &old || new_.roles.at("p0").part.declared().find_step("Tag") == nullptr) continue;
      EXPECT_EQ(send(new_, newest, "Tag", id), 201);
      EXPECT_EQ(send(old_, old, "Poke", id), 503) << "the client sends it again, to any instance";
    }
  }

  void answer_as_partners() {
    for (const auto& message : world_.broker().messages())
      if (message.subject.starts_with("ext.ask.") && answered_.insert(message.subject + message.payload).second)
        static_cast<void>(world_.broker().publish(
            std::vector{Message{"ext.reply." + message.subject.substr(message.subject.rfind('.') + 1),
                                {{"Type", "reply"}, {"Nats-Msg-Id", message.subject + message.payload}},
                                message.payload}}));
  }

  /// Each round is ten seconds. The World runs a loop only for work that it can see, so the others run here.
  void pass(int rounds) {
    for (; rounds > 0 && !unfinished().empty(); --rounds) {
      for (const auto& instance : world_.instances())
        for (const auto loop : World::all_loops)
          if (instance->loops) world_.step(*instance, loop);
      if (++rounds_ % 4 == 0) answer_as_partners();  // late, so that waits outlast instances
      world_.advance(10s);
    }
    if (unfinished().empty()) world_.advance(2min);  // for observers
  }

  void roll_back_for_a_while() {
    pass(random_() % 2 == 0 ? 0 : static_cast<int>(random_() % 12));
    for (auto* instance : added_) world_.stop(*instance, random_() % 2 == 0);
    pass(120);
    auto silent = unfinished();
    for (const auto& saga : sagas_with("quadrille.v1.StepStuck")) silent.erase(saga);
    std::size_t reported = 0;  // external messages, which name no saga
    for (const auto& actor : world_.actors()) {
      // The saga's deadline is what shows a timer that only the newer version can run.
      for (const auto& timer : actor->store.begin()->deadlines().take_due(world_.clock().now(), 1000))
        silent.erase(timer.saga_id);
      const auto pending = actor->store.begin()->pending().look(actor->role.part.name(), {}, 1000);
      for (const auto& head : pending) {
        if (!head.stuck) continue;
        if (runtime::is_import(head.message)) ++reported;
        // In the stream of a shared aggregate, other sagas wait behind the one that is reported.
        for (const auto& message : pending)
          if (message.state == Waiting::behind && message.stream == head.stream)
            silent.erase(message.message.headers.at("ce-sagaid"));
      }
    }
    EXPECT_LE(silent.size(), reported) << "sagas hang, and nothing says so";
    for (auto* instance : added_) world_.start(*instance);
  }

  std::multiset<std::string> sagas_with(const std::string& type) {
    std::multiset<std::string> sagas;
    for (const auto& event : world_.recorded())
      if (event.type.starts_with(type)) sagas.insert(event.saga_id);
    return sagas;
  }

  /// The sagas that have not ended exactly once.
  std::set<std::string> unfinished() {
    std::map<std::string, int> open;
    for (const auto& [position, event] : world_.actor("p0").store.begin()->events().read_all({}, 10'000)) {
      if (event.type.starts_with("random.Started")) ++open[event.saga_id];
      if (event.type.starts_with("random.Done") || event.type.starts_with("random.Cancelled")) --open[event.saga_id];
    }
    std::set<std::string> sagas;
    for (const auto& [saga, count] : open)
      if (count != 0) sagas.insert(saga);
    return sagas;
  }

  SeededRandom ids_;
  std::mt19937 random_;
  Release old_;
  Release new_;
  World world_{World::Settings{.lease_time = 30s}};  // longer than a round, so that the partitions stay shared
  std::vector<World::Instance*> added_;
  std::set<std::string> answered_;
  int commands_ = 0;
  int rounds_ = 0;
};

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(RandomChanges, OldAndNewInstancesEndEverySagaOnce) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  std::size_t stuck = 0;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 47 : std::stoul(wanted)); ++seed) {
    // Each change meets each course, at first alone.
    std::mt19937 random(seed);
    std::set<std::string> changes{*std::next(all_changes.begin(), static_cast<int>(seed % all_changes.size()))};
    for (const auto& change : all_changes)
      if (seed >= 24 && random() % 2 == 0) changes.insert(change);
    RollOut roll_out(seed, changes);
    SCOPED_TRACE("seed " + std::to_string(seed) + " " + ::testing::PrintToString(changes) + roll_out.outline());
    ASSERT_EQ(roll_out.objections(), "");
    stuck += roll_out.run(static_cast<RollOut::Course>(std::min<std::size_t>(seed / all_changes.size() % 4, 2)));
  }
  EXPECT_GT(stuck, 0U);
}

}  // namespace
}  // namespace patterns
