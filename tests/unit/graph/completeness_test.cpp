// Pictures and outlines hide no step and no choice.
#include "graph/declared_flow.hpp"
#include "graph/views.hpp"
#include "support/input_files.hpp"
#include "support/patterns/random_design.hpp"

#include <random>
#include <regex>
#include <sstream>

namespace quadrille {
namespace {

/// Gives about every third event a subscriber in a further service.
void add_random_subscribers(contract::Model& model, std::uint32_t seed) {
  std::mt19937 random(seed);
  contract::Participant audit;
  audit.name = "audit";
  audit.service = "random.Audit";
  for (const auto& [name, event] : model.events) {
    if (random() % 3 != 0) continue;
    auto& step = audit.steps.emplace_back();
    step.name = "Note" + std::to_string(audit.steps.size()) + "x";
    step.participant = audit.name;
    step.service = audit.service;
    step.kind = v1::OBSERVER;
    step.input = name;
    step.triggers = {name};
  }
  model.participants.push_back(std::move(audit));
}

/// The results that an outline lists together: that of a line with an arrow, and those of the `or` lines below it.
struct OutlinedStep {
  std::string step;
  std::set<std::string> results;
  bool is_on_happy_path = false;
};

std::vector<OutlinedStep> outlined_steps(const std::string& outline) {
  const std::regex first(R"((\w+\.\w+) +-> (\w+))");
  const std::regex further(R"(^ +or (\w+))");
  std::vector<OutlinedStep> steps;
  std::istringstream lines(outline);
  for (std::string line; std::getline(lines, line);) {
    std::smatch found;
    if (std::regex_search(line, found, first))
      steps.push_back({found.str(1), {found.str(2)}, !line.starts_with("    ")});
    else if (std::regex_search(line, found, further))
      steps.back().results.insert(found.str(1));
  }
  return steps;
}

class GeneratedSagas : public ::testing::Test {
 protected:
  void expect_complete(const patterns::RandomDesign& design, std::uint32_t seed) {
    google::protobuf::DescriptorPool pool(google::protobuf::DescriptorPool::generated_pool());
    std::vector<const google::protobuf::FileDescriptor*> files;
    for (const auto& file : design.files) ASSERT_NE(files.emplace_back(pool.BuildFile(file)), nullptr);
    auto reading = contract::read(files);
    if (!reading.faults.empty()) return;
    add_random_subscribers(reading.model, seed);
    const checker::Graph flow(reading.model);
    for (const auto& saga : checker::sagas(flow)) {
      const auto outline = graph::as_outline(flow, saga, graph::Steps::expanded);
      SCOPED_TRACE("seed " + std::to_string(seed) + "\n" + outline);
      expect_all_subscribers(flow, saga, outline);
      for (const auto& line : outlined_steps(outline)) expect_all_results(flow, line, outline);
    }
  }

  int subscribers_of_ends_ = 0;
  int choices_ = 0;

 private:
  void expect_all_subscribers(const checker::Graph& flow, const checker::SagaView& saga, const std::string& outline) {
    const auto pictures = {graph::Views(flow, {}).saga(saga, graph::Steps::expanded),
                           graph::draw_declared_flow(flow, saga)};
    for (const auto event : saga.nodes) {
      if (flow.is_step(event)) continue;
      for (const auto step : flow.next(event)) {
        if (flow.conducts(step) || flow.is_awaited(step)) continue;  // an orchestrator has one box
        subscribers_of_ends_ += saga.is_end(event) ? 1 : 0;
        EXPECT_THAT(outline, HasSubstr(flow.label(step)));
        for (const auto& picture : pictures) {
          EXPECT_EQ(std::ranges::count(picture.nodes, flow.label(step), &graph::Node::id), 1) << flow.label(step);
          if (flow.before(event).empty()) continue;  // it comes from outside
          EXPECT_GT(std::ranges::count(picture.edges, flow.label(step), &graph::Edge::to), 0) << flow.label(step);
        }
      }
    }
  }

  void expect_all_results(const checker::Graph& flow, const OutlinedStep& line, const std::string& outline) {
    const auto step = std::ranges::find(flow.all_steps(), line.step, [&](auto node) { return flow.label(node); });
    ASSERT_NE(step, flow.all_steps().end()) << line.step;
    for (const auto& group : flow.step(*step).outcomes) {
      std::set<std::string> missing;
      for (const auto& event : group.events) missing.insert(flow.label(flow.event_node(event)));
      const auto shown = std::erase_if(missing, [&](const auto& event) { return line.results.contains(event); });
      if (!group.exclusive || shown == 0) continue;
      choices_ += shown > 1 ? 1 : 0;
      const auto heads_a_paragraph = [&](const auto& event) { return occurrences(outline, " emits " + event) > 0; };
      if (line.is_on_happy_path) std::erase_if(missing, heads_a_paragraph);
      EXPECT_THAT(missing, testing::IsEmpty()) << line.step;
    }
  }
};

TEST_F(GeneratedSagas, ShowEverySubscriberAndEveryChoice) {
  for (std::uint32_t seed = 1; seed <= 60; ++seed) expect_complete(patterns::random_design(seed), seed);
  for (std::uint32_t seed = 1; seed <= 20; ++seed) expect_complete(patterns::random_orchestration(seed, {}), seed);
  EXPECT_GT(subscribers_of_ends_, 20);
  EXPECT_GT(choices_, 10);
}

using SagaOutline = InputFiles;

TEST_F(SagaOutline, HasTheSubscriberOfAnEndLikeEveryPicture) {
  const auto file =
      write("purchase.proto", content(root() / "contracts/purchase/purchase.proto") +
                                  "service Bonus { rpc Award(OrderCompleted) returns (quadrille.v1.Nothing); }");
  expect_answer(tool({"graph", file}), 0, {"after the end:\n    on OrderCompleted: bonus.Award   (emits nothing)\n"});
  for (const auto* format : {"svg", "mermaid", "dot", "graphml"})
    expect_answer(tool({"graph", file, "--format", format}), 0, {"Award"});
}

TEST_F(SagaOutline, NamesBothResultsOfAStepThatChoosesAfterAFailure) {
  expect_answer(tool({"graph", "contracts/patterns/cart.proto"}), 0,
                {"emits Lacking:\n"
                 "    carts.Decide           -> Accepted   (pivot: point of no return)  => COMPLETED\n"
                 "                           or Rejected   (then stock.Restock)\n"});
}

}  // namespace
}  // namespace quadrille
