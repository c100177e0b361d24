#include "local_servers/embedded/child_process.hpp"
#include "runtime/config/tracing.hpp"
#include "support/certificates.hpp"
#include "support/mock_collector.hpp"
#include "telemetry/otlp_encoding.hpp"

#include <gmock/gmock.h>

#include <random>
#include <zlib.h>

namespace quadrille::runtime {
namespace {

using support::MockCollector;
using telemetry::SpanExporter;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

telemetry::Span span_named(const std::string& name) {
  return {.trace_id = std::string(32, 'a'), .span_id = std::string(16, 'b'), .name = name};
}

class SpanExport : public ::testing::Test {
 protected:
  /// Exports to the collector of this test.
  std::shared_ptr<SpanExporter> exporter_for(const std::string& url,
                                             std::map<std::string, std::string> variables = {}) {
    variables.insert({{"OTEL_EXPORTER_OTLP_ENDPOINT", url},
                      {"OTEL_BSP_SCHEDULE_DELAY", "0"},
                      {"OTEL_EXPORTER_OTLP_TIMEOUT", "0"},
                      {"OTEL_BSP_EXPORT_TIMEOUT", "0"}});
    auto settings = trace_settings({}, "payment", [&](const std::string& name) { return variables[name]; });
    settings.exporter.first_retry = std::chrono::milliseconds(2);
    return make_span_exporter(settings, warn());
  }
  SpanExporter::Warn warn() {
    return [this](const std::string& text) {
      const std::scoped_lock lock(mutex_);
      warnings_.push_back(text);
    };
  }
  std::vector<std::string> awaited_warnings() {
    std::vector<std::string> copy;
    const auto warned = [&] {
      const std::scoped_lock lock(mutex_);
      copy = warnings_;
      return !copy.empty();
    };
    EXPECT_TRUE(embedded::await(warned, std::chrono::seconds(50)));
    return copy;
  }

  std::mutex mutex_;
  std::vector<std::string> warnings_;
};

TEST_F(SpanExport, RepeatsTheSameRequestAfterEachRetryableStatusOnOneConnection) {
  // Current releases of cpp-httplib add "Connection: close" to every error response.
  auto server = std::make_unique<httplib::Server>();
  server->set_post_routing_handler([](const auto&, auto& response) { response.headers.erase("Connection"); });
  const MockCollector collector(
      [](std::size_t number, httplib::Response& response) {
        response.status = std::array{429, 502, 503, 504, 200}.at(number);
      },
      std::move(server));
  auto exporter = exporter_for(collector.url());
  exporter->add({span_named("first")});
  ASSERT_TRUE(collector.await("first", 5));
  exporter.reset();
  const auto requests = collector.received();
  for (const auto& request : requests) {
    EXPECT_EQ(request.body, requests[0].body);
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

/// Empty unless `packed` is a complete gzip stream of at most `limit` bytes.
std::string gunzip(std::string packed, std::size_t limit) {
  std::string text(limit, '\0');
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(text.data());
  stream.avail_out = static_cast<uInt>(text.size());
  constexpr int gzip_only = 16 + MAX_WBITS;
  const bool complete = inflateInit2(&stream, gzip_only) == Z_OK && inflate(&stream, Z_FINISH) == Z_STREAM_END;
  text.resize(complete ? stream.total_out : 0);
  inflateEnd(&stream);
  return text;
}

TEST_F(SpanExport, UsesRenewedCertificatesAndHeaders) {
  const embedded::TemporaryFolder folder;
  support::Certificates certificates(folder.path());
  const auto authority = certificates.authority("ca").certificate;
  const auto server = certificates.signed_by("ca", "collector", "IP:127.0.0.1");
  const auto client = certificates.authority("payment");
  const MockCollector collector(
      {}, std::make_unique<httplib::SSLServer>(server.certificate.c_str(), server.key.c_str(), authority.c_str()));
  const auto headers = folder.path() / "headers";
  std::ofstream(headers) << "X-Key: old\n";
  auto settings = trace_settings({.otlp_endpoint = collector.url("https"), .otlp_headers_file = headers}, "payment",
                                 [](const std::string& name) { return name == "OTEL_BSP_SCHEDULE_DELAY" ? "0" : ""; });
  settings.tls = {.authorities = authority, .certificate = client.certificate, .key = client.key};
  const auto exporter = make_span_exporter(settings, warn());
  certificates.signed_by("ca", "payment", "IP:127.0.0.1");
  std::ofstream(headers) << "X-Key: new\n";
  exporter->add({span_named("first")});
  ASSERT_TRUE(collector.await("first"));
  EXPECT_EQ(collector.received().at(0).headers.find("x-key")->second, "new");
}

TEST_F(SpanExport, SendsHeadersAndGzipWithAClientCertificate) {
  const embedded::TemporaryFolder folder;
  support::Certificates certificates(folder.path());
  const auto authority = certificates.authority("ca").certificate;
  const auto server = certificates.signed_by("ca", "collector", "IP:127.0.0.1");
  const auto client = certificates.signed_by("ca", "payment", "IP:127.0.0.1");
  auto listener =
      std::make_unique<httplib::SSLServer>(server.certificate.c_str(), server.key.c_str(), authority.c_str());
  // Some builds of cpp-httplib cannot decompress, so the test hides the encoding from it and uses zlib.
  listener->set_pre_routing_handler([](const httplib::Request& request, httplib::Response&) {
    auto& headers = const_cast<httplib::Headers&>(request.headers);
    headers.emplace("Sent-Encoding", request.get_header_value("Content-Encoding"));
    headers.erase("Content-Encoding");
    return httplib::Server::HandlerResponse::Unhandled;
  });
  const MockCollector collector({}, std::move(listener));
  std::map<std::string, std::string> variables{{"OTEL_EXPORTER_OTLP_CERTIFICATE", authority},
                                               {"OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", client.certificate},
                                               {"OTEL_EXPORTER_OTLP_CLIENT_KEY", client.key},
                                               {"OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"},
                                               {"OTEL_EXPORTER_OTLP_HEADERS", "X-Key=a%20b,Content-Type=text/plain"}};
  const auto exporter = exporter_for(collector.url("https") + "/base", variables);
  std::string name(200'000, 'x');
  std::mt19937 random(1);
  for (std::size_t i = 0; i < name.size() / 2; ++i) name[i] = static_cast<char>('!' + random() % 90);
  exporter->add({span_named(name)});
  ASSERT_TRUE(collector.await(""));
  const auto request = collector.received().at(0);
  EXPECT_EQ(request.headers.find("Sent-Encoding")->second, "gzip");
  EXPECT_NE(gunzip(request.body, 2 * name.size()).find(name), std::string::npos);
  EXPECT_EQ(request.target, "/base/v1/traces");
  EXPECT_EQ(request.headers.find("X-Key")->second, "a b");
  EXPECT_EQ(request.headers.find("Content-Type")->second, "application/x-protobuf");
  EXPECT_LT(std::stoul(request.headers.find("Content-Length")->second), name.size() / 2);
  EXPECT_THAT(request.headers.find("User-Agent")->second, HasSubstr("Quadrille-OTLP-Exporter-Cpp/"));

  variables["OTEL_EXPORTER_OTLP_CLIENT_KEY"] = server.key;
  EXPECT_EQ(exporter_for(collector.url("https"), variables), nullptr);
  EXPECT_THAT(awaited_warnings(), ElementsAre(HasSubstr("spans are not exported: cannot load")));

  http::PostClient distrustful(http::Url::parse(collector.url("https")).value_or(http::Url{}),
                               {certificates.authority("other").certificate, client.certificate, client.key});
  EXPECT_THROW(static_cast<void>(distrustful.post({}, "", [] { return false; })), std::runtime_error);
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
