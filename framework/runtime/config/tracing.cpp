#include "runtime/config/tracing.hpp"

#include "core/text_file.hpp"
#include "http/http_client.hpp"
#include "quadrille/error.hpp"

#include <sstream>

namespace quadrille::runtime {
namespace {

std::map<std::string, std::string> otlp_headers(const std::string& file) {
  std::map<std::string, std::string> headers{{"Content-Type", "application/x-protobuf"}};
  std::istringstream lines(file.empty() ? "" : read_text_file(file, 1));
  for (std::string line; std::getline(lines >> std::ws, line);) {
    if (line.starts_with('#')) continue;
    const auto colon = line.find(':');
    if (colon == 0 || colon == std::string::npos || line.find_first_of(" \t=") < colon)
      throw Error(Disposition::stop, "setting otlp-headers-file: write each line of " + file + " as Name: value");
    headers[line.substr(0, colon)] = line.substr(colon + 1);
  }
  return headers;
}

}  // namespace

std::shared_ptr<telemetry::SpanExporter> make_span_exporter(const Settings& settings, const std::string& participant,
                                                            const telemetry::Log& log) {
  if (settings.otlp_endpoint.empty()) return nullptr;
  auto url = http::Url::parse(settings.otlp_endpoint);
  if (!url)
    throw Error(Disposition::stop,
                "setting otlp-endpoint: expected an OTLP/HTTP URL such as http://127.0.0.1:4318; put credentials into "
                "otlp-headers-file");
  if (!url->path.ends_with("/v1/traces")) url->path += "/v1/traces";
  const auto send = [target = *url, headers = otlp_headers(settings.otlp_headers_file)](const std::string& body) {
    const auto status = http::post(target, headers, body, std::chrono::seconds(5));
    if (status / 100 != 2)
      throw std::runtime_error("the collector answered with HTTP status " + std::to_string(status));
  };
  return std::make_shared<telemetry::SpanExporter>(
      telemetry::Attributes{{"service.name", participant}, {"service.instance.id", settings.instance}}, send, log);
}

}  // namespace quadrille::runtime
