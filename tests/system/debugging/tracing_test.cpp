#include "support/certificates.hpp"
#include "support/mock_collector.hpp"
#include "support/validators.hpp"
#include "system/debugging/live_shop.hpp"
#include "system/engine/ticket_system.hpp"

namespace quadrille {
namespace {

using Tracing = LiveShop;

/// The spans in the collector's output, by id.
std::map<std::string, nlohmann::json> read_spans(const std::string& file) {
  std::map<std::string, nlohmann::json> spans;
  std::istringstream lines(content(file));
  for (std::string line; std::getline(lines, line);)
    if (const auto span = nlohmann::json::parse(line, nullptr, false); span.is_object()) spans[span.at("id")] = span;
  return spans;
}

TEST_F(Tracing, ExportsOneConnectedTraceThatTheOpenTelemetryDecoderReads) {
  support::Certificates certificates(at(""));
  const auto authority = certificates.authority("ca");
  const auto server = certificates.signed_by("ca", "collector", "IP:127.0.0.1");
  const int port = embedded::free_port();
  const embedded::ChildProcess collector(
      {.arguments = {"node", node_package("system/debugging/collector") / "collector.mjs", std::to_string(port),
                     server.certificate, server.key},
       .output = at("spans")});
  ASSERT_TRUE(embedded::await([&] { return embedded::accepts_connections(port); }, std::chrono::seconds(60)));
  start({{"QUADRILLE_OTLP_ENDPOINT", "https://127.0.0.1:" + std::to_string(port)},
         {"SSL_CERT_FILE", authority.certificate},
         {"QUADRILLE_OTLP_HEADERS_FILE", write("headers", "X-Api-Key: secret\r\n")}});

  const std::string trace(32, 'a');
  const std::string caller(16, 'b');
  order("unsampled", 1900, 1, {{"traceparent", "00-" + std::string(32, 'c') + "-" + caller + "-00"}});
  const httplib::Headers sampled{{"traceparent", "00-" + trace + "-" + caller + "-01"}, {"tracestate", "ot=th:8,a=1"}};
  order("good", 1900, 1, sampled);
  order("bad", overflowing_amount, 1, sampled);
  await_finished(2);
  await_rows("payment", "waiting", 1);
  system().stop_services();

  const auto spans = read_spans(at("spans"));
  std::map<int, int> kinds;
  std::vector<std::string> failures;
  for (const auto& [id, span] : spans) {
    SCOPED_TRACE(span.dump());
    ++kinds[span.at("kind")];
    EXPECT_EQ(span.at("request"), "/v1/traces application/x-protobuf secret");
    EXPECT_EQ(span.at("trace"), trace);
    EXPECT_EQ(span.at("state"), "ot=th:8,a=1");
    EXPECT_GT(std::min(span.at("start"), span.at("end")), 1.7e18);
    EXPECT_TRUE(span.at("kind") == 2 ? span.at("parent") == caller : spans.contains(span.at("parent")));
    if (span.at("status") == 2) failures.push_back(span.value("service.name", "") + ": " + span.value("name", ""));
    if (span.at("kind") != 5) continue;
    EXPECT_EQ(span.at("messaging.operation.type"), "process");
    EXPECT_EQ(span.at("messaging.message.id"), spans.at(span.at("link")).at("messaging.message.id"));
  }
  EXPECT_EQ(kinds, (std::map<int, int>{{1, 4}, {2, 2}, {4, 8}, {5, 7}})) << "timers, commands, events, deliveries";
  EXPECT_THAT(failures, testing::ElementsAre("payment: process evt.{partition}.order.order.OrderPlaced"));
}

TEST_F(Tracing, SagasFinishWhileTheCollectorHangs) {
  httplib::Server hanging;  // listens, but never accepts
  start({{"QUADRILLE_OTLP_ENDPOINT", "http://127.0.0.1:" + std::to_string(hanging.bind_to_any_port("127.0.0.1"))},
         {"OTEL_BSP_EXPORT_TIMEOUT", "2000"}});
  for (int i = 0; i < 60; ++i) order("o-" + std::to_string(i), 100);
  await_finished(60);
  EXPECT_TRUE(
      embedded::await([&] { return occurrences(content(system().log("payment")), "spans: Timeout was reached") > 0; },
                      std::chrono::seconds(60)));
  for (const auto& service : system().services()) system().process(service.participant).kill();
  expect_answer(run({program("payment"), "--database-url", system().service_url("payment"), "--nats-url",
                     system().nats_url("payment"), "--otlp-endpoint", "grpc://127.0.0.1"}),
                2, {"expected an OTLP/HTTP URL"});
}

using FailedAttempts = TicketSystem;

TEST_F(FailedAttempts, HaveAnErrorSpanEvenIfTheStepDidNotThrow) {
  const support::MockCollector collector;
  start({{"OTEL_EXPORTER_OTLP_ENDPOINT", collector.url()},
         {"QUADRILLE_MAX_ATTEMPTS", "1"},
         {"QUADRILLE_STEP_LIMIT", "Expire.timeout=1s"}});
  sql("ALTER TABLE quadrille.events ADD CONSTRAINT no_charge CHECK (key <> 'refused Charge:write'), "
      "ADD CONSTRAINT no_opening CHECK (key <> 'closed')");
  send("Order", "refused Charge:write");
  EXPECT_TRUE(collector.await("no_charge"));
  EXPECT_EQ(count("step_records WHERE position('no_charge'::bytea IN record) > 0"), 1);
  EXPECT_EQ(collector.count("tickets.Charged"), 0U) << "the refused event has no span";

  EXPECT_GE(post("Open", "closed").status, 400);
  EXPECT_TRUE(collector.await("no_opening"));

  send("Open", "Expire:call Expire:wait");
  fire_timers();
  EXPECT_TRUE(collector.await("step Expire exceeded its timeout"));
  EXPECT_GE(count("step_records WHERE position('exceeded its timeout'::bytea IN record) > 0"), 1);
  release();
  system_->stop_services();
}

using Sampling = TicketSystem;

TEST_F(Sampling, IsDecidedWhereATraceBeginsAndCarriedByItsEvents) {
  start({{"OTEL_TRACES_SAMPLER", "parentbased_always_off"}});  // only till has it
  send("Open", "own");
  send("Order", "foreign");
  ASSERT_TRUE(charged(1));
  EXPECT_EQ(count("events WHERE key = 'own' AND traceparent LIKE '%-00'"), 1);
  EXPECT_EQ(count("events WHERE key = 'foreign' AND traceparent LIKE '%-01'"), 1);
}

}  // namespace

}  // namespace quadrille
