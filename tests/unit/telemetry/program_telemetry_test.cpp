// The logger and the metrics of a program that holds participants.
#include "quadrille/prometheus.hpp"
#include "quadrille/spdlog.hpp"
#include "telemetry/log.hpp"
#include "telemetry/process_metrics.hpp"

#include <gmock/gmock.h>
#include <spdlog/sinks/ostream_sink.h>

#include <prometheus/counter.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>
#include <sstream>

namespace quadrille::telemetry {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

struct OwnLogger : ::testing::Test {
  OwnLogger() { logger->set_pattern("%n %l %v"); }
  ~OwnLogger() override { log_to(nullptr); }

  std::ostringstream lines;
  std::shared_ptr<spdlog::logger> logger =
      std::make_shared<spdlog::logger>("till", std::make_shared<spdlog::sinks::ostream_sink_mt>(lines));
};

TEST_F(OwnLogger, GetsTheLinesInPlaceOfStandardErrorUntilItIsTakenBack) {
  const Log log("order", Level::info, Format::text);
  ::testing::internal::CaptureStderr();
  log_to(logger);
  log.warn("a {brace}", {.saga = "s1"});
  log_to(nullptr);
  log.warn("later");
  const auto standard_error = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(lines.str(), "till warning order: a {brace} saga=s1\n");
  EXPECT_THAT(standard_error, ::testing::AllOf(HasSubstr("later"), Not(HasSubstr("brace"))));
}

TEST_F(OwnLogger, GetsALineThatHasBothLevels) {
  log_to(logger);
  logger->set_level(spdlog::level::debug);
  Log("order", Level::info, Format::text).debug("below the setting");
  logger->set_level(spdlog::level::err);
  const Log log("order", Level::debug, Format::json);
  log.warn("below the logger");
  log.error("failed");
  EXPECT_THAT(lines.str(), ::testing::MatchesRegex("till error [{][^\n]*\"text\":\"failed\"[}]\n"));
}

TEST_F(OwnLogger, ThatThrowsLeavesItsLineToStandardError) {
  struct Closed : spdlog::logger {
    using logger::logger;
    void flush_() override { throw std::runtime_error("no thread pool"); }
  };
  log_to(std::make_shared<Closed>("closed"));
  ::testing::internal::CaptureStderr();
  Log("order", Level::info, Format::text).warn("kept");
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("kept"));
}

std::string scrape_of_participants() {
  return prometheus::TextSerializer().Serialize(participant_metrics()->Collect());
}

TEST(OwnEndpoint, HasTheRunningParticipantsUnderOneHeaderWithCurrentGauges) {
  const Metrics order("order");
  const Metrics payment("payment");
  const ExposedMetrics first(order, [&] { order.set(Gauge::lanes_held, 7); });
  {
    const ExposedMetrics second(payment, [] {});
    const auto scrape = scrape_of_participants();
    EXPECT_THAT(scrape, HasSubstr("lanes_held{participant=\"order\"} 7"));
    EXPECT_THAT(scrape, HasSubstr("lanes_held{participant=\"payment\"} 0"));
    EXPECT_EQ(scrape.find("# TYPE lanes_held "), scrape.rfind("# TYPE lanes_held "));
  }
  EXPECT_THAT(scrape_of_participants(), Not(HasSubstr("participant=\"payment\"")));
}

TEST(OwnMetrics, AreOnAParticipantsPageOnceAndWhileTheProgramKeepsThem) {
  const Metrics order("order");
  const ExposedMetrics exposed(order, [] {});
  auto registry = std::make_shared<prometheus::Registry>();
  prometheus::BuildCounter().Name("carts_total").Register(*registry).Add({}).Increment(3);
  serve_metrics(registry);
  serve_metrics(registry);
  const auto page = exposed.page();
  EXPECT_THAT(page, ::testing::AllOf(HasSubstr("\ncarts_total 3"), HasSubstr("lanes_held{")));
  EXPECT_EQ(page.find("\ncarts_total "), page.rfind("\ncarts_total "));
  EXPECT_THAT(scrape_of_participants(), Not(HasSubstr("carts_total")));
  registry.reset();
  EXPECT_THAT(exposed.page(), Not(HasSubstr("carts_total")));
}

TEST(OwnMetrics, GetAPrefixIfTheyHaveTheNameOfAParticipantsMetric) {
  const Metrics order("order");
  const ExposedMetrics exposed(order, [] {});
  const auto registry = std::make_shared<prometheus::Registry>();
  prometheus::BuildCounter().Name("lanes_held").Register(*registry).Add({}).Increment(3);
  serve_metrics(registry);
  const auto page = exposed.page();
  EXPECT_THAT(page, ::testing::AllOf(HasSubstr("\napplication_lanes_held 3"), HasSubstr("\nlanes_held{")));
  EXPECT_EQ(page.find("# TYPE lanes_held "), page.rfind("# TYPE lanes_held "));
}

}  // namespace
}  // namespace quadrille::telemetry
