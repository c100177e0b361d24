#include "checker/check.hpp"
#include "checker/report.hpp"
#include "quadrille/testing/choreography.hpp"
#include "runtime/steps/part.hpp"
#include "support/patterns/random_design.hpp"
#include "support/patterns/random_participant.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>

#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using ::testing::HasSubstr;
namespace pb = google::protobuf;

/// An oracle for the rules that shares no code with them. In these designs, no loop contains a rival or a compensation.
void expect_rules_kept(const contract::Participant& participant, const std::vector<std::string>& events) {
  const auto places_of = [&](const contract::Step& step) {
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < events.size(); ++i)
      if (std::ranges::count(step.emits(), "random" + events[i].substr(events[i].find('.'))) > 0) places.push_back(i);
    return places;
  };
  for (const auto& step : participant.steps) {
    SCOPED_TRACE(step.full_name() + " in " + ::testing::PrintToString(events));
    for (const auto& rival : step.settles)
      EXPECT_LE(places_of(step).size() + places_of(*participant.find_step(rival)).size(), 1U);
    if (const auto* undo = participant.find_step(step.compensated_by)) {
      EXPECT_LE(places_of(*undo).size(), 1U);
    }
  }
}

/// Runs three sagas under reordering, duplicates and crashes. Returns how many completed.
int run_design(const pb::DescriptorPool& pool, const contract::Model& model, std::uint32_t seed) {
  pb::DynamicMessageFactory factory;
  quadrille::testing::Choreography system(seed);
  std::mt19937 random(seed);
  std::vector<const contract::Participant*> running;
  for (const auto& participant : model.participants) {
    if (participant.external) continue;
    running.push_back(&participant);
    system.add(random_participant(pool, participant, factory)).resource(participant.name, "stock", 100);
  }
  const auto send = [&](const contract::Step& step, const std::string& id) {
    const runtime::MessagePtr command(factory.GetPrototype(pool.FindMessageTypeByName(step.input))->New());
    identify(*command, id);
    return system.when(*command);
  };
  system.disorder(seed);
  std::map<std::string, std::string> sagas;
  for (const auto* id : {"a", "b", "c"}) sagas[id] = send(running.front()->steps.front(), id);
  for (int minute = 0; minute < 30; ++minute) {
    if (minute < 6) system.crash(running[random() % running.size()]->name);
    for (const auto* participant : running) {
      for (const auto& body : system.published("ext.ask." + participant->name))
        system.when_published("ext.reply." + participant->name, body, {{"Nats-Msg-Id", participant->name + body}});
      if (const auto* confirm = participant->find_step("Confirm")) try {
          const auto& [id, saga] = *std::next(sagas.begin(), static_cast<int>(random() % sagas.size()));
          EXPECT_EQ(send(*confirm, id), saga);
        } catch (const std::runtime_error& refused) {
          EXPECT_THAT(refused.what(), HasSubstr("status"));
        }
    }
    system.advance(1min);
    // A gap of more than a minute parks its message until an operator retries it.
    for (const auto* participant : running)
      if (!system.stuck(participant->name).empty()) system.retry(participant->name);
  }
  int completed = 0;
  for (const auto& [id, saga] : sagas) {
    const auto events = system.said(saga);
    const auto count = [&](const char* end) {
      return static_cast<int>(std::ranges::count_if(events, [&](const auto& name) { return name.starts_with(end); }));
    };
    EXPECT_EQ(count("p0.Done") + count("p0.Cancelled"), 1) << ::testing::PrintToString(events);
    completed += count("p0.Done");
    for (const auto* participant : running) expect_rules_kept(*participant, events);
  }
  for (const auto* participant : running) {
    EXPECT_EQ(system.held(participant->name, "stock"), 0) << participant->name;
    EXPECT_THAT(system.stuck(participant->name), ::testing::IsEmpty());
  }
  return completed;
}

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(RandomDesigns, SoundOnesAreAcceptedAndAcceptedOnesEndWithoutHolds) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  std::set<std::string> completed_patterns;
  int rejected = 0;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 150 : std::stoul(wanted)); ++seed) {
    auto design = random_design(seed);
    SCOPED_TRACE("seed " + std::to_string(seed) + ", mistake: " + design.mistake + design.outline);
    pb::DescriptorPool pool(pb::DescriptorPool::generated_pool());
    std::vector<const pb::FileDescriptor*> files;
    for (const auto& file : design.files) ASSERT_NE(files.emplace_back(pool.BuildFile(file)), nullptr);
    const auto reading = contract::read(files);
    auto findings = checker::check(reading);
    std::erase_if(findings, [](const auto& finding) { return finding.severity == checker::Severity::note; });
    EXPECT_TRUE(findings.empty() || !design.mistake.empty()) << checker::as_text(findings, false);
    if (!findings.empty())
      ++rejected;
    else if (run_design(pool, reading.model, seed) > 0)
      completed_patterns.merge(design.patterns);
  }
  EXPECT_EQ(completed_patterns.size(), 7);
  EXPECT_GT(rejected, 7);
}

}  // namespace
}  // namespace patterns
