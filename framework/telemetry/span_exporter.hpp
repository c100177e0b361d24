#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <mutex>
#include <optional>
#include <span>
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
  std::string trace_state{};
};

struct SpanLimits {
  std::size_t value_length = std::numeric_limits<std::size_t>::max();  ///< of an attribute, in characters
  std::size_t attributes = 128;
  std::size_t links = 128;
};

struct ExportSettings {
  Attributes resource;
  SpanLimits limits;
  std::chrono::milliseconds delay{200};  ///< how long spans wait for their batch to fill
  std::chrono::milliseconds request_timeout{10'000};
  std::chrono::milliseconds batch_timeout{30'000};  ///< for all attempts together
  std::chrono::milliseconds first_retry{500};
  std::size_t max_queue = 8192;
  std::size_t max_batch = 2048;
  std::size_t max_request_bytes = 20U << 20U;
};

/// Sends spans in batches from its own thread, and retries as OTLP/HTTP prescribes. Drops spans rather than delaying a
/// caller. Thread-safe.
class SpanExporter {
 public:
  struct Reply {
    unsigned status = 0;
    std::chrono::seconds retry_after{0};
    std::string body;
  };
  /// Posts an OTLP ExportTraceServiceRequest in Protobuf encoding. Throws if no reply arrives before `expired` is true.
  using Send = std::function<Reply(const std::string& request, const std::function<bool()>& expired)>;
  using Warn = std::function<void(const std::string&)>;

  /// The destructor sends the remaining spans without retries, and waits at most this long for the collector.
  static constexpr std::chrono::seconds shutdown_time{5};

  SpanExporter(ExportSettings settings, Send send, Warn warn);
  ~SpanExporter();
  SpanExporter(const SpanExporter&) = delete;
  SpanExporter& operator=(const SpanExporter&) = delete;

  void add(std::vector<Span> spans);

 private:
  using Instant = std::chrono::steady_clock::time_point;

  void run();
  /// Waits until a batch is due. Empty at the end.
  [[nodiscard]] std::vector<Span> next_batch();
  void deliver(std::span<const Span> batch);
  /// The reason if the request should be repeated.
  [[nodiscard]] std::optional<std::string> attempt(const std::string& request, std::size_t spans, Instant deadline);
  void note_problem(std::size_t dropped, const std::string& reason);
  void report();
  [[nodiscard]] bool stopping() const { return stop_by_.load() != Instant::max(); }

  const ExportSettings settings_;
  const Send send_;
  const Warn warn_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Span> queue_;
  std::size_t dropped_ = 0;
  std::string problem_;  ///< the latest one that is not reported yet
  std::atomic<Instant> stop_by_ = Instant::max();
  // These belong to the thread.
  std::uint32_t failures_ = 0;  ///< in a row, across batches
  Instant backoff_until_;
  Instant throttled_until_;
  Instant next_report_;
  std::jthread thread_;
};

}  // namespace quadrille::telemetry
