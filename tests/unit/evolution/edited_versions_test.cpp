// What holds for the comparison of any design with an edited version of it.
#include "checker/evolution/evolution.hpp"
#include "unit/checker/edits.hpp"
#include "unit/checker/golden.hpp"
#include "unit/checker/rows.hpp"

#include <gmock/gmock.h>

#include <set>

namespace quadrille::single_edits {
namespace {

/// Makes the edit in each program that it fits.
void for_each_version(const std::string& edit, const std::function<void(const Variant&)>& visit) {
  unsigned site = 0;
  int versions = 0;
  for (const auto& design : corpus::programs()) {
    Variant variant{&design, design.model};
    if (design.model.events.size() > 60 || !variant.apply(seed_of(edit, ++site))) continue;
    SCOPED_TRACE(design.name + " with " + edit + " in " + variant.participant);
    visit(variant);
    if (++versions == 12) return;
  }
  EXPECT_GT(versions, 0) << edit;
}

TEST(EditedVersions, WithoutAnEditNeedNothing) {
  for (const auto& [name, design] : small_designs()) {
    const auto& model = design->model;
    const evolution::Version version{model, design->contracts.pool()};
    EXPECT_EQ(printed::rows(evolution::deployment_conflicts(version, version)) +
                  printed::rows(evolution::flow_changes(model, model)) +
                  printed::rows(evolution::order_findings(model, model)),
              "")
        << name;
    EXPECT_THAT(evolution::deploy_order(model, model), testing::IsEmpty()) << name;
  }
}

TEST(EditedVersions, DeployTheParticipantWhoseStepHasChangedAndNoOther) {
  for (const auto* edit :
       {"hears instead", "hears also", "all for any", "says also", "says instead", "may say nothing", "null_safe",
        "loses its compensation", "settles", "expires early", "armed by", "PIVOT", "side effect"})
    for_each_version(edit, [](const Variant& variant) {
      EXPECT_THAT(evolution::deploy_order(variant.design->model, variant.model),
                  testing::ElementsAre(variant.participant));
      EXPECT_THAT(evolution::deploy_order(variant.model, variant.design->model),
                  testing::ElementsAre(variant.participant));
    });
}

TEST(EditedVersions, DeployInTheOrderThatTheirFindingsAskFor) {
  int constraints = 0;
  const auto expect_order = [&](const Variant& variant) {
    const auto order = evolution::deploy_order(variant.design->model, variant.model);
    std::set<std::pair<std::string, std::string>> asked;
    for (const auto& finding : evolution::order_findings(variant.design->model, variant.model))
      asked.emplace(finding.about.at(1), finding.about.at(2));
    for (const auto& [earlier, later] : asked) {
      if (asked.contains({later, earlier})) continue;  // no order satisfies both
      ++constraints;
      EXPECT_TRUE(std::ranges::find(order, earlier) < std::ranges::find(order, later)) << earlier << ", " << later;
    }
  };
  for (const auto* edit : {"replaced", "renamed"}) for_each_version(edit, expect_order);
  EXPECT_GT(constraints, 0);
}

TEST(EditedVersions, AreAsDangerousToSagasInFlightAsTheTableSays) {
  std::string table;
  for (const std::string edit : {"hears instead",
                                 "hears also",
                                 "joins",
                                 "all for any",
                                 "becomes a command",
                                 "becomes a timer",
                                 "says also",
                                 "says instead",
                                 "says less",
                                 "may say nothing",
                                 "fans out",
                                 "loses its compensation",
                                 "null_safe",
                                 "settles",
                                 "settles nothing",
                                 "expires early",
                                 "expires late",
                                 "armed by",
                                 "unbounded",
                                 "many rounds",
                                 "continues",
                                 "continues nothing",
                                 "key",
                                 "side effect",
                                 "observer",
                                 "replaced",
                                 "replaced by its opposite",
                                 "renamed",
                                 "failure",
                                 "aggregate",
                                 "event key",
                                 "no role",
                                 "no deadline",
                                 "short deadline",
                                 "from the beginning",
                                 "PIVOT",
                                 "conducted pivot",
                                 "conducted timeout",
                                 "conducted for good",
                                 "conducted together"}) {
    std::set<std::string> made;
    std::set<std::string> reverted;
    for_each_version(edit, [&](const Variant& variant) {
      for (const auto& finding : evolution::flow_changes(variant.design->model, variant.model))
        made.insert(name_of(finding.severity));
      for (const auto& finding : evolution::flow_changes(variant.model, variant.design->model))
        reverted.insert(name_of(finding.severity));
    });
    table += edit + ":" + printed::row("made", made, "reverted", reverted);
  }
  expect_golden("findings-by-edit.txt", table);
}

}  // namespace
}  // namespace quadrille::single_edits
