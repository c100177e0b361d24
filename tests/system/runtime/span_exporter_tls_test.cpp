#include "local_servers/embedded/child_process.hpp"
#include "support/certificates.hpp"
#include "system/runtime/span_export.hpp"

#include <random>
#include <zlib.h>

namespace quadrille::runtime {
namespace {

using support::MockCollector;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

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

  variables["OTEL_EXPORTER_OTLP_CLIENT_KEY"] = "";
  EXPECT_EQ(exporter_for(collector.url("https"), variables), nullptr);
  EXPECT_THAT(awaited_warnings(), ElementsAre(HasSubstr("spans are not exported: set both")));

  const auto other = certificates.authority("other").certificate;
  for (const auto& files : {http::TlsFiles{other, client.certificate, client.key},
                            http::TlsFiles{authority, client.certificate, server.key}}) {
    const auto exchange = http::HttpClient().send({.url = Url::parse_http(collector.url("https")).value_or(Url{}),
                                                   .tls = files,
                                                   .timeout = std::chrono::minutes(1)});
    EXPECT_TRUE(exchange.is_misconfigured) << exchange.failure;
  }
}

}  // namespace
}  // namespace quadrille::runtime
