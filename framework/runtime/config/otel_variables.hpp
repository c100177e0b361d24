#pragma once

#include "http/http_client.hpp"
#include "telemetry/sampler.hpp"
#include "telemetry/span_exporter.hpp"

namespace quadrille::runtime {

/// How a process samples and exports its spans.
struct TraceSettings {
  bool disabled = false;  ///< no export, even with an endpoint
  std::optional<Url> endpoint;
  std::map<std::string, std::string> headers;  ///< by name in lower case
  std::string headers_file;                    ///< overrides them, and is read again for each request
  http::TlsFiles tls;
  bool gzip = false;
  telemetry::Sampler sampler;
  telemetry::ExportSettings exporter;
  std::vector<std::string> warnings;  ///< about ignored variables; they never quote a header or a URL
};

/// The value of an environment variable; empty if it is not set.
using VariableLookup = std::function<std::string(const std::string&)>;

/// Reads OpenTelemetry's standard variables. `resource` has the attributes that they may override. A platform sets the
/// variables for all its processes, so an invalid value is a warning and never an error.
[[nodiscard]] TraceSettings read_otel_variables(const VariableLookup& lookup, telemetry::Attributes resource);

/// The URL for traces below a collector's base URL.
[[nodiscard]] Url traces_url(Url base);

}  // namespace quadrille::runtime
