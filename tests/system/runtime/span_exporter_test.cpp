#include "local_servers/embedded/child_process.hpp"
#include "system/runtime/span_export.hpp"
#include "telemetry/otlp_encoding.hpp"

#include <fstream>

namespace quadrille::runtime {
namespace {

using support::MockCollector;
using telemetry::SpanExporter;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_F(SpanExport, RepeatsTheSameRequestAfterEachRetryableStatusOnOneConnection) {
  // Current releases of cpp-httplib add "Connection: close" to every error response.
  auto server = std::make_unique<httplib::Server>();
  server->set_post_routing_handler([](const auto&, auto& response) { response.headers.erase("Connection"); });
  const MockCollector collector(
      [](std::size_t number, httplib::Response& response) {
        response.status = std::array{429, 502, 503, 504, 200}.at(number);
      },
      std::move(server));
  const embedded::TemporaryFolder folder;
  headers_file_ = folder.path() / "headers";
  std::ofstream(headers_file_) << "Token:secret\nContent-Type:text/plain\nContent-Encoding:br\n";
  auto exporter = exporter_for(collector.url());
  exporter->add({span_named("first")});
  ASSERT_TRUE(collector.await("first", 5));
  exporter.reset();
  const auto requests = collector.received();
  for (const auto& request : requests) {
    EXPECT_EQ(request.body, requests[0].body);
    const auto header = [&](const std::string& name) {
      const auto found = request.headers.find(name);
      return found == request.headers.end() ? "" : found->second;
    };
    EXPECT_THAT(header("User-Agent"), HasSubstr("Quadrille-OTLP-Exporter-Cpp/"));
    EXPECT_EQ(header("Token"), "secret");
    EXPECT_EQ(header("Content-Type"), "application/x-protobuf");
    EXPECT_EQ(header("Content-Encoding"), "");
    EXPECT_EQ(request.client_port, requests[0].client_port);
  }
}

TEST_F(SpanExport, WaitsAsLongAsRetryAfterSays) {
  const MockCollector collector([](std::size_t number, httplib::Response& response) {
    response.status = number == 0 ? 503 : 200;
    response.set_header("Retry-After", "1");
  });
  const auto exporter = exporter_for(collector.url());
  exporter->add({span_named("first")});
  ASSERT_TRUE(collector.await("first", 2));
  // A lower bound, which a slow machine cannot break.
  EXPECT_GE(collector.received()[1].at - collector.received()[0].at, std::chrono::seconds(1));
}

TEST_F(SpanExport, KeepsAPauseThatOutlastsItsBatchAndTheShutdown) {
  const MockCollector collector([](std::size_t, httplib::Response& response) {
    response.status = 429;
    response.set_header("Retry-After", "Fri, 01 Jan 2100 00:00:00 GMT");
  });
  auto exporter = exporter_for(collector.url(), {{"OTEL_BSP_EXPORT_TIMEOUT", "60000"}});
  exporter->add({span_named("first")});
  EXPECT_THAT(awaited_warnings(),
              ElementsAre(HasSubstr("dropped 1 spans: the collector answered with HTTP status 429")));
  exporter->add({span_named("second")});
  exporter.reset();
  EXPECT_EQ(collector.received().size(), 1U);
}

TEST_F(SpanExport, ReportsRefusalsAndNeverRepeatsThem) {
  const std::string status = "\x12\x03why";
  for (const auto& one : std::vector<std::tuple<int, std::string, std::string>>{
           {400, status, "dropped 1 spans: the collector answered with HTTP status 400: why"},
           {413, "<html>", "HTTP status 413;"},
           {500, std::string(5U << 20U, 'x'), "HTTP status 500;"},
           {200, "\x0a\x07\x08\x01" + status, "dropped 1 spans: the collector rejected them: why"},
           {200, "\x0a\x05" + status, "the collector warns: why"}}) {
    const MockCollector collector([&](std::size_t number, httplib::Response& response) {
      if (number > 0) return;
      response.status = std::get<0>(one);
      response.set_content(std::get<1>(one), "application/x-protobuf");
    });
    warnings_.clear();
    const auto exporter = exporter_for(collector.url());
    exporter->add({span_named("first")});
    EXPECT_THAT(awaited_warnings(), ElementsAre(HasSubstr(std::get<2>(one))));
    exporter->add({span_named("second")});
    ASSERT_TRUE(collector.await("second"));
    EXPECT_EQ(collector.count("first"), 1U);
  }
}

TEST_F(SpanExport, RetriesWithoutAReplyAndSplitsLargeRequests) {
  std::atomic<int> attempts = 0;
  std::atomic<int> delivered = 0;
  const auto send = [&](const std::string& request, const auto&) {
    if (++attempts < 3) throw std::runtime_error("connection refused");
    EXPECT_LE(request.size(), 1000U);
    ++delivered;
    return SpanExporter::Reply{.status = 200};
  };
  SpanExporter exporter({.delay = {},
                         .batch_timeout = std::chrono::hours(1),
                         .first_retry = std::chrono::milliseconds(2),
                         .max_request_bytes = 1000},
                        send, warn());
  exporter.add(std::vector(3, span_named(std::string(600, 'x'))));
  EXPECT_TRUE(embedded::await([&] { return delivered == 3; }, std::chrono::seconds(50)));
}

TEST_F(SpanExport, DropsWhatTheQueueCannotHoldAndSendsTheRestAtShutdown) {
  std::string sent;
  const auto send = [&](const std::string& request, const auto&) {
    sent += request;
    return SpanExporter::Reply{.status = 200};
  };
  auto exporter = std::make_unique<SpanExporter>(
      telemetry::ExportSettings{.delay = std::chrono::hours(1), .max_queue = 1}, send, warn());
  exporter->add({span_named("first"), span_named("second")});
  exporter.reset();
  EXPECT_THAT(sent, ::testing::AllOf(HasSubstr("first"), ::testing::Not(HasSubstr("second"))));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("dropped 1 spans: the export queue is full")));
}

TEST(SpanLimits, CutAttributesBetweenCharactersAndSpareTheResource) {
  auto span = span_named("step");
  span.attributes = {{"kept", "äöü"}, {"surplus", ""}};
  const auto request = telemetry::encode_otlp({{"service.name", "payment"}}, std::span(&span, 1), {2, 1});
  EXPECT_THAT(request, HasSubstr("\x04äö\x50\x01")) << "two characters, then the count of dropped attributes";
  EXPECT_THAT(request, HasSubstr("payment"));
  EXPECT_THAT(request, ::testing::Not(HasSubstr("surplus")));
}

}  // namespace

}  // namespace quadrille::runtime
