#pragma once

#include "runtime/config/otel_variables.hpp"
#include "runtime/config/settings.hpp"

#include <memory>

namespace quadrille::runtime {

/// The OTEL_ variables, overridden by the participant's own settings. Throws Error(stop) if one of the latter is
/// invalid.
[[nodiscard]] TraceSettings trace_settings(const Settings& settings, const std::string& participant,
                                           const VariableLookup& lookup);

/// Null if the export is off, or its certificates cannot be loaded.
[[nodiscard]] std::shared_ptr<telemetry::SpanExporter> make_span_exporter(const TraceSettings& settings,
                                                                          const telemetry::SpanExporter::Warn& warn);

/// Sets the sampler and makes the exporter that the settings and this process's environment ask for.
[[nodiscard]] std::shared_ptr<telemetry::SpanExporter> start_tracing(const Settings& settings,
                                                                     const std::string& participant,
                                                                     const telemetry::Log& log);

}  // namespace quadrille::runtime
