#include "runtime/config/tracing.hpp"

#include "core/lower_case.hpp"
#include "core/reloaded.hpp"
#include "core/text_file.hpp"
#include "core/version.hpp"
#include "http/gzip.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <cstdlib>
#include <sstream>

namespace quadrille::runtime {
namespace {

void read_otlp_headers(const std::string& file, std::map<std::string, std::string>& headers) {
  std::istringstream lines(read_text_file(file, 1));
  for (std::string line; std::getline(lines >> std::ws, line);) {
    if (line.starts_with('#')) continue;
    const auto colon = line.find(':');
    if (colon == 0 || colon == std::string::npos || line.find_first_of(" \t=") < colon)
      throw Error(Disposition::stop, "setting otlp-headers-file: write each line of " + file + " as Name: value");
    headers[lower_case(line.substr(0, colon))] = line.substr(colon + 1);
  }
}

Url otlp_endpoint_setting(const std::string& text) {
  auto url = Url::parse_http(text);
  if (!url)
    throw Error(Disposition::stop,
                "setting otlp-endpoint: expected an OTLP/HTTP URL such as http://127.0.0.1:4318; put credentials into "
                "otlp-headers-file");
  if (url->path.ends_with("/v1/traces/")) url->path.pop_back();
  return url->path.ends_with("/v1/traces") ? *url : traces_url(*url);
}

std::map<std::string, std::string> otlp_request_headers(const TraceSettings& settings) {
  auto headers = settings.headers;
  if (std::filesystem::is_regular_file(settings.headers_file)) read_otlp_headers(settings.headers_file, headers);
  headers.try_emplace("user-agent", "Quadrille-OTLP-Exporter-Cpp/" + std::string(version()));
  for (const auto* of_body : {"accept-encoding", "content-encoding", "content-length", "transfer-encoding"})
    headers.erase(of_body);
  headers["content-type"] = "application/x-protobuf";
  if (settings.gzip) headers["content-encoding"] = "gzip";
  return headers;
}

}  // namespace

TraceSettings trace_settings(const Settings& settings, const std::string& participant, const VariableLookup& lookup) {
  auto tracing = read_otel_variables(lookup, {{"service.name", participant},
                                              {"service.instance.id", settings.instance},
                                              {"telemetry.sdk.name", "quadrille"},
                                              {"telemetry.sdk.language", "cpp"},
                                              {"telemetry.sdk.version", std::string(version())}});
  if (!settings.otlp_endpoint.empty()) tracing.endpoint = otlp_endpoint_setting(settings.otlp_endpoint);
  if (tracing.endpoint && !settings.otlp_headers_file.empty())
    read_otlp_headers(settings.otlp_headers_file, tracing.headers);
  tracing.headers_file = settings.otlp_headers_file;
  return tracing;
}

std::shared_ptr<telemetry::SpanExporter> make_span_exporter(const TraceSettings& settings,
                                                            const telemetry::SpanExporter::Warn& warn) {
  for (const auto& warning : settings.warnings) warn(warning);
  if (settings.disabled || !settings.endpoint) return nullptr;
  if (settings.endpoint->is_https() && settings.tls.certificate.empty() != settings.tls.key.empty()) {
    warn("spans are not exported: set both OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE and _CLIENT_KEY");
    return nullptr;
  }
  const auto client = std::make_shared<http::HttpClient>();
  const auto headers = std::make_shared<Reloaded<std::map<std::string, std::string>>>(
      std::vector{settings.headers_file}, [settings] { return otlp_request_headers(settings); }, warn);
  const auto send = [client, headers, settings, url = *settings.endpoint](const std::string& spans,
                                                                          const std::function<bool()>& expired) {
    const auto body = settings.gzip ? http::gzip(spans) : spans;
    auto reply = client->send_or_throw({.url = url,
                                        .headers = *headers->get(),
                                        .body = body,
                                        .tls = settings.tls,
                                        .timeout = settings.exporter.request_timeout,
                                        .is_cancelled = expired,
                                        .may_resend = true});
    constexpr std::chrono::seconds none{0};
    const auto pause = std::max(none, http::retry_after_in(reply.headers).value_or(none));
    return telemetry::SpanExporter::Reply{static_cast<unsigned>(reply.status), pause, std::move(reply.body)};
  };
  return std::make_shared<telemetry::SpanExporter>(settings.exporter, send, warn);
}

std::shared_ptr<telemetry::SpanExporter> start_tracing(const Settings& settings, const std::string& participant,
                                                       const telemetry::Log& log) {
  const auto tracing = trace_settings(settings, participant, [](const std::string& name) {
    const auto* value = std::getenv(name.c_str());
    return std::string(value == nullptr ? "" : value);
  });
  telemetry::set_sampler(tracing.sampler);
  auto exporter = make_span_exporter(tracing, [&log](const std::string& text) { log.warn(text); });
  if (const auto& url = tracing.endpoint; url && exporter)
    log.info("exporting spans to " + url->authority() + url->path);
  else if (url && tracing.disabled)
    log.info("spans are not exported, because OTEL_SDK_DISABLED or OTEL_TRACES_EXPORTER turns the export off");
  return exporter;
}

}  // namespace quadrille::runtime
