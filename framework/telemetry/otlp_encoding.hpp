#pragma once

#include "telemetry/span_exporter.hpp"

namespace quadrille::telemetry {

/// An ExportTraceServiceRequest in Protobuf encoding. Uses no generated OTLP classes, whose descriptors would clash
/// with those of an OpenTelemetry SDK in the same program.
[[nodiscard]] std::string encode_otlp(const Attributes& resource, const std::vector<Span>& spans);

}  // namespace quadrille::telemetry
