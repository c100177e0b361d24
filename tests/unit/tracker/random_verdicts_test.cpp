// Runs generated contracts, and asks everything that tells a saga's state after each event.
#include "checker/check.hpp"
#include "checker/report.hpp"
#include "core/random.hpp"
#include "history/instances.hpp"
#include "history/order.hpp"
#include "history/supervision.hpp"
#include "replay/conform/conformance.hpp"
#include "replay/timeline.hpp"
#include "runtime/commands/saga_result.hpp"
#include "support/patterns/random_design.hpp"
#include "support/patterns/random_participant.hpp"
#include "testing/world.hpp"
#include "tracker/verdict/legal_acts.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>

#include <random>

namespace quadrille::random_verdicts {
namespace {

using namespace std::chrono_literals;
using testing::World;
namespace pb = google::protobuf;

void add_with_imports(const pb::FileDescriptor& file, pb::FileDescriptorSet& set) {
  if (std::ranges::count(set.file(), file.name(), [](const auto& one) { return one.name(); }) > 0) return;
  for (int i = 0; i < file.dependency_count(); ++i) add_with_imports(*file.dependency(i), set);
  file.CopyTo(set.add_file());
}

/// One saga, whose loops take turns at random and whose deliveries are delayed at random.
class RandomRun {
 public:
  RandomRun(const pb::DescriptorPool& pool, const tracker::Choreography& contracts, std::uint32_t seed)
      : pool_(pool),
        contracts_(contracts),
        ids_(seed),
        random_(seed),
        world_(World::Settings{.retry = {.gap_wait = 1h}}) {
    factory_.SetDelegateToGeneratedFactory(true);
    for (const auto& declared : contracts.model().participants) {
      if (declared.external) continue;
      participants_.push_back(patterns::random_participant(pool, declared, factory_));
      world_.add(*roles_.emplace_back(std::make_unique<testing::Role>(*participants_.back())));
      const auto transaction = world_.actors().back()->store.begin();
      static_cast<void>(transaction->quantities().add("stock", 100));
      transaction->commit();
    }
    world_.broker().decide_fates([this](const auto&, const auto&) {
      return memory::MemoryBroker::Fate{.lost = random_() % 8 == 0
                                                    ? std::optional(std::chrono::milliseconds(1 + random_() % 150'000))
                                                    : std::nullopt};
    });
  }

  history::State run() {
    saga_ = send(roles_.front()->part.declared().steps.front());
    for (const auto end = world_.clock().now() + 2h; !::testing::Test::HasFailure();) {
      compare_states();
      if (step_one_loop() || answer_from_outside()) continue;
      const auto next = world_.next_moment();
      if (!next || *next > end) break;
      world_.clock().set(*next);
    }
    check_traffic();
    return world_.state(saga_).value_or(history::State::running);
  }

 private:
  std::string send(const contract::Step& step) {
    const runtime::MessagePtr command(factory_.GetPrototype(pool_.FindMessageTypeByName(step.input))->New());
    patterns::identify(*command, "a");
    return world_.command(*command);
  }

  bool step_one_loop() {
    std::vector<std::pair<World::Instance*, World::Loop>> loops;
    for (const auto& instance : world_.instances())
      for (const auto loop : World::all_loops) loops.emplace_back(instance.get(), loop);
    std::ranges::shuffle(loops, random_);
    const auto before = world_.changes();
    return std::ranges::any_of(loops, [&](const auto& one) {
      return world_.has_work(*one.first, one.second) && world_.step(*one.first, one.second) &&
             world_.changes() != before;
    });
  }

  bool answer_from_outside() {
    const auto before = world_.recorded().size();
    for (const auto& message : world_.broker().messages())
      if (message.subject.starts_with("ext.ask.") && answered_.insert(message.subject + message.payload).second) {
        const Message reply{"ext.reply." + message.subject.substr(8),
                            {{"Nats-Msg-Id", message.subject + message.payload}},
                            message.payload};
        return !world_.broker().publish(std::span(&reply, 1)).empty();
      }
    for (const auto& role : roles_)
      if (const auto* confirm = role->part.declared().find_step("Confirm"); confirm != nullptr && random_() % 2 == 0)
        try {
          send(*confirm);
        } catch (const std::runtime_error& refused) {
          EXPECT_THAT(refused.what(), ::testing::HasSubstr("status"));
        }
    return world_.recorded().size() > before;
  }

  void compare_states() {
    auto events = world_.recorded(saga_);
    if (events.size() == std::exchange(known_, events.size())) return;
    std::string story;
    for (const auto& event : events) story += " " + event.type;
    SCOPED_TRACE(story);
    const auto now = world_.clock().now();
    const auto state = history::name_of(world_.state(saga_).value_or(history::State::running));

    std::ranges::shuffle(events, random_);
    tracker::Trail trail(saga_);
    for (const auto& event : events) trail.add({event, 0});
    const auto standing = tracker::judge(trail, &contracts_, now).front();
    EXPECT_EQ(history::name_of(standing.state), state) << "the tracker";
    EXPECT_TRUE(is_over(standing.state) || !standing.waiting.empty() || !standing.timers.empty() ||
                std::ranges::any_of(tracker::legal_acts(standing, &contracts_), &tracker::LegalAct::allowed))
        << "the saga neither offers an action nor names what it waits for";
    if (standing.ended_at && until_the_end_.empty())
      for (const auto& event : events) until_the_end_.insert(event.id);

    std::vector<Event> replayed;
    for (const auto& entry : replay::timeline(events)) replayed.push_back(entry.event);
    EXPECT_EQ(history::name_of(history::standings(&contracts_.declared, replayed, now).front().state), state)
        << "replay";

    // Prefer: wait reads only the events of its own participant. Those of an orchestrator decide the state alone.
    const auto& edge = roles_.front()->part;
    std::erase_if(events, [](const Event& event) { return event.source != "p0" || history::is_supervision(event); });
    if (events.size() > std::exchange(known_at_edge_, events.size()) || edge.orchestrates()) {
      EXPECT_EQ(runtime::result_of(edge, events).verdict, state) << "Prefer: wait";
    }
  }

  void check_traffic() {
    const auto& graph = contracts_.graph;
    conform::Conformance conformance(graph, contracts_.sagas, {});
    auto events = history::causal_order(world_.recorded());
    std::erase_if(events, history::is_supervision);
    for (const auto& event : events) conformance.take(event);
    auto findings = conformance.finish(world_.clock().now()).findings;
    std::erase_if(findings, [](const auto& finding) { return finding.code == "QDR203"; });  // one run takes one way
    EXPECT_TRUE(findings.empty()) << checker::as_text(findings, false);
    for (const auto& instance : conformance.instances().all()) {
      if (instance.saga_id != saga_) continue;
      EXPECT_EQ(instance.ends.size(), 1);
      for (const auto& one : instance.happened) {
        ASSERT_GE(one.step, 0) << "no edge leads to " << graph.label(one.event);
        const auto kind = graph.step(one.step).kind;
        EXPECT_TRUE(kind == v1::QUERY || kind == v1::OBSERVER || until_the_end_.contains(events[one.number].id))
            << graph.label(one.step) << " has its effect after the end";
      }
    }
  }

  const pb::DescriptorPool& pool_;
  const tracker::Choreography& contracts_;
  SeededRandom ids_;
  std::mt19937 random_;
  pb::DynamicMessageFactory factory_;
  std::vector<std::unique_ptr<Participant>> participants_;
  std::vector<std::unique_ptr<testing::Role>> roles_;
  World world_;
  std::string saga_;
  std::set<std::string> answered_;
  std::set<std::string> until_the_end_;  ///< the ids of the events that existed when the saga ended
  std::size_t known_ = 0;
  std::size_t known_at_edge_ = 0;
};

/// QUADRILLE_DESIGNS=N tries more seeds.
void run_designs(bool orchestrated) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  const std::uint32_t usual = orchestrated ? 60 : 120;
  std::set<history::State> ends;
  for (std::uint32_t seed = 1;
       seed <= (wanted == nullptr ? usual : std::stoul(wanted)) && !::testing::Test::HasFailure(); ++seed) {
    const auto design = orchestrated ? patterns::random_orchestration(seed, {}) : patterns::random_design(seed);
    SCOPED_TRACE("seed " + std::to_string(seed) + ", mistake: " + design.mistake + design.outline);
    pb::DescriptorPool pool(pb::DescriptorPool::generated_pool());
    pb::FileDescriptorSet set;
    std::vector<const pb::FileDescriptor*> files;
    for (const auto& file : design.files) add_with_imports(*files.emplace_back(pool.BuildFile(file)), set);
    // Generated participants have no description, which is QDR178.
    auto findings = checker::check(contract::read(files));
    std::erase_if(findings, [](const auto& finding) {
      return finding.severity == checker::Severity::note || finding.code == "QDR178";
    });
    EXPECT_TRUE(findings.empty() || !design.mistake.empty()) << checker::as_text(findings, false);
    if (!findings.empty()) continue;
    const tracker::Choreography contracts(checker::Contracts(set, "a generated design"));
    ends.insert(RandomRun(pool, contracts, seed).run());
  }
  EXPECT_THAT(ends, ::testing::ElementsAre(history::State::completed, history::State::cancelled));
}

TEST(RandomVerdicts, AgreeOnChoreographies) { run_designs(false); }
TEST(RandomVerdicts, AgreeOnOrchestrations) { run_designs(true); }

}  // namespace
}  // namespace quadrille::random_verdicts
