// What the conducted shop records is what its contracts declare.
#include "checker/load.hpp"
#include "replay/conform/conformance.hpp"
#include "replay/conform/overlay.hpp"
#include "support/conducted_shop.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

namespace quadrille::conform {
namespace {

using ::testing::IsEmpty;

class Conducted : public ::testing::Test, protected support::ConductedShop {
 protected:
  /// What was found, but for edges never seen and contracts that are not those of a fingerprint.
  [[nodiscard]] std::vector<std::string> found(const std::vector<Event>& further = {}) {
    const checker::Contracts contracts({root() / "tests/contracts/orchestrated"}, {});
    const checker::Graph graph(contracts.reading().model);
    const auto sagas = checker::sagas(graph);
    Conformance conformance(graph, sagas, {});
    for (const auto& event : world.recorded()) conformance.take(event);
    for (const auto& event : further) conformance.take(event);
    std::vector<std::string> all;
    const auto report = conformance.finish(world.clock().now());
    if (report.fitness < 1) all.push_back("fitness " + std::to_string(report.fitness));
    for (const auto& finding : report.findings)
      if (finding.code != "QDR203" && finding.code != "QDR210") all.push_back(finding.code + " " + finding.message);
    return all;
  }
};

TEST_F(Conducted, GoesTheDeclaredWay) {
  put("shelf", "item/clock", 1);
  static_cast<void>(begin());
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(Conducted, OverlayCountsTheRepliesOfTheCommandedSteps) {
  static_cast<void>(begin());
  const checker::Contracts contracts({root() / "tests/contracts/orchestrated"}, {});
  const checker::Graph flow(contracts.reading().model);
  const auto sagas = checker::sagas(flow);
  Conformance conformance(flow, sagas, {});
  for (const auto& event : world.recorded()) conformance.take(event);
  const auto dot = graph::as_dot(overlay(flow, sagas.front(), conformance.finish(world.clock().now())));
  EXPECT_THAT(dot, ::testing::HasSubstr(R"("shelf.Reserve" -> "till.Void" [label="StockRefused\n1 times)"));
  EXPECT_THAT(dot, ::testing::HasSubstr(R"("shelf.Reserve" -> "till.Capture" [label="StockReserved\nnever seen)"));
}

TEST_F(Conducted, IsUndoneTheDeclaredWay) {
  static_cast<void>(begin());
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(Conducted, IsUndoneByTheClockTheDeclaredWay) {
  put("shelf", "item/clock", 1);
  leave("shelf");
  static_cast<void>(begin());
  world.advance(std::chrono::minutes(20));
  come_back("shelf");
  world.advance(std::chrono::hours(1));
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(Conducted, RepeatsCommandsTheDeclaredWay) {
  put("shelf", "item/clock", 1);
  leave("parcels");
  static_cast<void>(begin());
  world.advance(std::chrono::minutes(20));
  come_back("parcels");
  world.advance(std::chrono::hours(1));
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(Conducted, RepeatsACompensationForDaysWithinItsLongestWay) {
  put("shelf", "item/clock", 1);
  leave("shelf");
  static_cast<void>(begin());
  world.advance(std::chrono::hours(48));
  come_back("shelf");
  world.advance(std::chrono::hours(2));
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(Conducted, MayNotGoForwardAfterARefusal) {
  const auto saga = begin();
  auto events = world.recorded(saga);
  const auto is = [](const char* name) { return [name](const Event& event) { return event.type.ends_with(name); }; };
  auto forward = *std::ranges::find_if(events, is(".AuthorizePayment"));
  forward.id = "another";
  forward.causation_id = std::ranges::find_if(events, is(".StockRefused"))->id;
  EXPECT_THAT(found({forward}), ::testing::Contains(::testing::HasSubstr("QDR202")));
}

}  // namespace
}  // namespace quadrille::conform
