#pragma once

#include "runtime/config/settings.hpp"
#include "telemetry/span_exporter.hpp"

#include <memory>

namespace quadrille::runtime {

/// Null if the settings name no collector. Throws Error(stop) for an invalid endpoint or headers file.
[[nodiscard]] std::shared_ptr<telemetry::SpanExporter> make_span_exporter(const Settings& settings,
                                                                          const std::string& participant,
                                                                          const telemetry::Log& log);

}  // namespace quadrille::runtime
