// Recorded traffic of the card example in which a notice follows an immediate result.
#include "checker/load.hpp"
#include "replay/conform/conformance.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>

namespace quadrille::conform {
namespace {

struct CardEvent {
  std::string source;
  std::string type;
  int cause = 0;  ///< its position, from 1
};

std::vector<std::string> card_findings(const std::vector<CardEvent>& events) {
  const checker::Contracts contracts({root() / "contracts/card"}, {});
  const checker::Graph graph(contracts.reading().model);
  const auto sagas = checker::sagas(graph);
  Conformance conformance(graph, sagas, {});
  std::map<std::string, std::uint64_t> versions;
  int position = 0;
  for (const auto& [source, name, cause] : events) {
    const auto& type = graph.model().events.at("card." + name);
    Event event;
    event.id = std::to_string(++position);
    event.type = type.name;
    event.source = source;
    event.saga_id = "s1";
    event.stream = {source, "1"};
    event.subject = "evt.3." + type.context + "." + type.aggregate + "." + name;
    event.version = ++versions[source];
    event.causation_id = cause == 0 ? "" : std::to_string(cause);
    event.recorded_at = TimePoint(std::chrono::seconds(position));
    conformance.take(event);
  }
  std::vector<std::string> codes;
  for (const auto& finding : conformance.finish(TimePoint(std::chrono::hours(1))).findings)
    if (finding.code != "QDR203") codes.push_back(finding.code);
  return codes;
}

TEST(ConformLatePayment, AcceptsOnlyALateSuccessAfterAnImmediateDecline) {
  const CardEvent placed{"order", "OrderPlaced"};
  const CardEvent declined{"payment", "PaymentDeclined", 1};
  const CardEvent late{"payment", "PaymentChargedLate", 2};
  EXPECT_THAT(
      card_findings({placed, declined, {"order", "OrderCancelled", 2}, late, {"payment", "LateChargeUndone", 4}}),
      ::testing::IsEmpty());
  EXPECT_THAT(card_findings({placed, declined, {"payment", "PaymentCharged", 2}}), ::testing::Contains("QDR202"));
  EXPECT_THAT(card_findings({placed, {"payment", "PaymentCharged", 1}, late}), ::testing::Contains("QDR202"));
}

}  // namespace
}  // namespace quadrille::conform
