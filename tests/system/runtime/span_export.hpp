#pragma once

#include "local_servers/embedded/probe.hpp"
#include "runtime/config/tracing.hpp"
#include "support/mock_collector.hpp"

#include <gmock/gmock.h>

namespace quadrille::runtime {

inline telemetry::Span span_named(const std::string& name) {
  return {.trace_id = std::string(32, 'a'), .span_id = std::string(16, 'b'), .name = name};
}

class SpanExport : public ::testing::Test {
 protected:
  /// Exports to the collector of this test.
  std::shared_ptr<telemetry::SpanExporter> exporter_for(const std::string& url,
                                                        std::map<std::string, std::string> variables = {}) {
    variables.insert({{"OTEL_EXPORTER_OTLP_ENDPOINT", url},
                      {"OTEL_BSP_SCHEDULE_DELAY", "0"},
                      {"OTEL_EXPORTER_OTLP_TIMEOUT", "0"},
                      {"OTEL_BSP_EXPORT_TIMEOUT", "0"}});
    auto settings = trace_settings({}, "payment", [&](const std::string& name) { return variables[name]; });
    settings.exporter.first_retry = std::chrono::milliseconds(2);
    settings.headers_file = headers_file_;
    return make_span_exporter(settings, warn());
  }
  telemetry::SpanExporter::Warn warn() {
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

  std::string headers_file_;
  std::mutex mutex_;
  std::vector<std::string> warnings_;
};

}  // namespace quadrille::runtime
