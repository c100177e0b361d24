#pragma once

#include "telemetry/span_exporter.hpp"

namespace quadrille::telemetry {

/// An ExportTraceServiceRequest in Protobuf encoding. Uses no generated OTLP classes, whose descriptors would clash
/// with those of an OpenTelemetry SDK in the same program.
[[nodiscard]] std::string encode_otlp(const Attributes& resource, std::span<const Span> spans,
                                      const SpanLimits& limits);

struct PartialSuccess {
  std::uint64_t rejected = 0;
  std::string message;
};
/// Reads an ExportTraceServiceResponse. Other bytes count as a full success.
[[nodiscard]] PartialSuccess decode_partial_success(const std::string& response);

/// The message of a google.rpc.Status, shortened for the log. Empty for other bytes.
[[nodiscard]] std::string decode_status_message(const std::string& status);

}  // namespace quadrille::telemetry
