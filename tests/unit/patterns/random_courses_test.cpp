// Random sagas with loops within loops, waits, repeated commands and a second saga in their file. The oracle restates
// the guides, and shares no code with the runtime.
#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "contract/expand.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "quadrille/testing/choreography.hpp"
#include "support/patterns/random_course.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>

#include <fstream>
#include <random>

namespace patterns::courses {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::SagaState;

class CourseRun {
 public:
  CourseRun(const RandomCourse& course, const quadrille::checker::Contracts& contracts, std::uint32_t seed)
      : course_(course), pool_(contracts.pool()), random_(seed), system_(seed) {
    for (const auto& participant : contracts.reading().model.participants)
      system_.add(course_participant(*pool_.FindServiceByName(participant.service), factory_, misses_));
  }

  void plan(const std::string& id) {
    const auto key = "id: '" + id + "'";
    for (int period = 0; period < RandomCourse::period_count; ++period)
      misses_[id].push_back(random_() % 10 == 0 ? course_.max_tries : static_cast<int>(random_() % course_.max_tries));
    saga_ = send("Start", key);
    for (int period = 1; period < RandomCourse::period_count; ++period) {
      system_.advance(1min);
      if (course_.periods == RandomCourse::Periods::commanded) send("More", key);
    }
    system_.advance(1min);
    // "A loop counts from 1 each time that the saga enters it."
    const auto served = std::ranges::find(misses_[id], course_.max_tries) - misses_[id].begin();
    ASSERT_EQ(count("Worked"), served) << "a period lost some of its tries: " << story();
    if (served < RandomCourse::period_count) return expect_end(SagaState::cancelled);
    payment(key);
  }

  /// "Each saga has its own key."
  void returns() {
    for (const std::string id : {"r1", "r2"})
      EXPECT_EQ(system_.state(send("GiveBack", "id: 'a' return_id: '" + id + "'")), SagaState::completed)
          << "return " << id << " took the key of its plan";
  }

 private:
  /// "The first decision wins", and "a closed wait stays closed".
  void payment(const std::string& key) {
    std::string decision;
    for (int action = 0; action < 5; ++action) {
      const auto choice = random_() % 4;
      const bool declines = choice == 1 && course_.may_decline;
      if (choice < 2) send("Notice", key + (declines ? " text: 'declined'" : ""));
      if (choice == 2) system_.advance(1100s);
      if (choice != 3 && decision.empty()) decision = choice == 2 ? "Expired" : (declines ? "Declined" : "Paid");
      if (course_.accepts_updates && random_() % 2 == 0) send("Change", key);
    }
    system_.advance(1100s);
    if (decision.empty()) decision = "Expired";
    EXPECT_EQ(count("Expired"), decision == "Expired" ? 1 : 0) << "a timer ran after a decision: " << story();
    EXPECT_EQ(count("Paid") > 0, decision == "Paid") << "a closed wait opened again: " << story();
    EXPECT_EQ(count("Declined"), decision == "Declined" ? 1 : 0) << "a decision was reversed: " << story();
    if (!course_.repeats_notices) {
      EXPECT_LE(count("Paid"), 1) << story();
    }
    expect_end(decision == "Paid" ? SagaState::completed : SagaState::cancelled);
  }

  void expect_end(SagaState end) {
    EXPECT_EQ(count("Done") + count("Cancelled"), 1) << story();
    EXPECT_EQ(system_.state(saga_), end) << story();
  }

  /// The saga's id, or an empty text if the command is refused.
  std::string send(const std::string& type, const std::string& fields) {
    const std::unique_ptr<google::protobuf::Message> command(
        factory_.GetPrototype(pool_.FindMessageTypeByName("course." + type))->New());
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, command.get()));
    try {
      return system_.when(*command);
    } catch (const std::runtime_error& refused) {
      EXPECT_THAT(refused.what(), ::testing::HasSubstr("was not accepted"));
      return {};
    }
  }
  std::ptrdiff_t count(const std::string& event) {
    return std::ranges::count_if(system_.said(saga_), [&](const auto& name) { return name.ends_with("." + event); });
  }
  std::string story() { return ::testing::PrintToString(system_.said(saga_)); }

  const RandomCourse& course_;
  const google::protobuf::DescriptorPool& pool_;
  google::protobuf::DynamicMessageFactory factory_;
  Misses misses_;
  std::mt19937 random_;
  quadrille::testing::Choreography system_;
  std::string saga_;
};

/// QUADRILLE_DESIGNS=N tries another number of seeds.
TEST(RandomCourses, RunAsTheGuidesSay) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  const quadrille::embedded::TemporaryFolder folder;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 150 : std::stoul(wanted)) / 3; ++seed) {
    const RandomCourse course(seed);
    SCOPED_TRACE("seed " + std::to_string(seed) + "\n" + course.contract);
    std::ofstream(folder.path() / "course.proto") << course.contract;
    const quadrille::checker::Contracts contracts({folder.path()}, {folder.path()});
    auto findings = quadrille::checker::check(contracts);
    const auto ambiguities = std::erase_if(findings, [](const auto& one) { return one.code == "QDR186"; });
    EXPECT_EQ(ambiguities, course.has_ambiguous_key ? 1U : 0U);
    std::erase_if(findings, [](const auto& one) { return one.severity != quadrille::checker::Severity::error; });
    ASSERT_TRUE(findings.empty()) << quadrille::checker::as_text(findings, false);
    CourseRun run(course, contracts, seed);
    for (const auto* id : {"a", "b"}) run.plan(id);
    if (ambiguities == 0) run.returns();
  }
}

/// The texts of the errors, and of the warnings with this code.
std::string complaints(const quadrille::contract::Reading& reading, const std::string& code) {
  std::string text;
  for (const auto& finding : quadrille::checker::check(reading))
    if (finding.severity == quadrille::checker::Severity::error || finding.code == code)
      text += finding.message + "; " + finding.hint + "\n";
  return text;
}

TEST(RandomCourses, InTheLongFormStateWhichLoopsTheySetBack) {
  const quadrille::embedded::TemporaryFolder folder;
  std::string without_resets;
  for (std::uint32_t seed = 1; seed <= 10; ++seed) {
    std::ofstream(folder.path() / "course.proto") << RandomCourse(seed).contract;
    const quadrille::checker::Contracts contracts({folder.path()}, {folder.path()});
    const quadrille::contract::Expansion expansion({contracts.pool().FindMessageTypeByName("course.Start")->file()});
    auto reading = quadrille::contract::read(expansion.changed());
    EXPECT_EQ(complaints(reading, "QDR144"), "") << seed;
    for (auto& participant : reading.model.participants)
      for (auto& step : participant.steps)
        if (step.bound) step.bound->resets.clear();
    without_resets += complaints(reading, "QDR144");
  }
  EXPECT_THAT(without_resets, ::testing::HasSubstr(R"(add bound: { resets: "tries" })"));
}

TEST(RepeatedPivot, WithSeveralSuccessesHasToSayWhichOneDecides) {
  const auto complaints_with = [](const std::string& option) {
    const quadrille::embedded::TemporaryFolder folder;
    std::ofstream(folder.path() / "parts.proto") << R"(syntax = "proto3"; import "quadrille/v1/options.proto";
      option (quadrille.v1.saga) = { name: "s" key: "id" started_by: "Opened" completed_by: "Done" cancelled_by: "Expired" };
      service Till {
        rpc Open(Order) returns (Opened);
        rpc Pay(Part) returns (Sum) { option (quadrille.v1.step) = { kind: PIVOT settles: "Expire" )" +
                                                        option + R"( }; }
        rpc Expire(quadrille.v1.Timer) returns (Expired) { option (quadrille.v1.step).timeout = { armed_by: "Open" after { seconds: 9 } }; }
        rpc Finish(Paid) returns (Done);
      }
      message Sum { oneof result { Paid paid = 1; PartPaid part_paid = 2; } }
      message Order { string id = 1; } message Opened { string id = 1; } message Part { string id = 1; }
      message Paid { string id = 1; } message PartPaid { string id = 1; }
      message Done { string id = 1; } message Expired { string id = 1; })";
    return complaints(quadrille::checker::Contracts({folder.path()}, {folder.path()}).reading(), "QDR110");
  };
  const std::string both = R"(continues: ["Opened", "PartPaid", "Paid"])";
  EXPECT_THAT(complaints_with(both), ::testing::HasSubstr("till.Expire can still run after Paid"));
  EXPECT_EQ(complaints_with(both + R"( leaves_open: "PartPaid")"), "");
  EXPECT_EQ(complaints_with(R"(continues: ["Opened", "PartPaid"])"), "");
}

}  // namespace
}  // namespace patterns::courses
