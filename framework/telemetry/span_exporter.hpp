#pragma once

#include "telemetry/log.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace quadrille::telemetry {

using Attributes = std::vector<std::pair<std::string, std::string>>;

/// Ids are hexadecimal, as in a traceparent.
struct Span {
  enum class Kind : std::uint8_t { internal = 1, server = 2, producer = 4, consumer = 5 };  ///< numbers of OTLP
  std::string trace_id;
  std::string span_id;
  std::string parent_id;
  std::string name;
  Kind kind = Kind::internal;
  std::chrono::system_clock::time_point began;
  std::chrono::system_clock::time_point ended;
  Attributes attributes;
  std::string error;
};

/// Sends spans in batches from its own thread. Drops spans rather than delaying a caller. Thread-safe.
class SpanExporter {
 public:
  /// Delivers an OTLP ExportTraceServiceRequest in Protobuf encoding within a bounded time, or throws.
  using Send = std::function<void(const std::string&)>;

  SpanExporter(Attributes resource, Send send, const Log& log);

  void add(std::vector<Span> spans);

 private:
  void run(const std::stop_token& stopping);
  /// True if a full batch was delivered, so that more spans may be waiting.
  bool send_batch();

  Attributes resource_;
  Send send_;
  const Log& log_;
  std::mutex mutex_;
  std::deque<Span> queue_;
  std::size_t dropped_ = 0;
  std::string last_error_;
  std::jthread thread_;
};

}  // namespace quadrille::telemetry
