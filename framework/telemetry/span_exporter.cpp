#include "telemetry/span_exporter.hpp"

#include "telemetry/otlp_encoding.hpp"

#include <utility>

namespace quadrille::telemetry {

SpanExporter::SpanExporter(Attributes resource, Send send, const Log& log)
    : resource_(std::move(resource)),
      send_(std::move(send)),
      log_(log),
      thread_([this](const std::stop_token& stopping) { run(stopping); }) {}

void SpanExporter::add(std::vector<Span> spans) {
  constexpr std::size_t max_queued = 8192;
  const std::scoped_lock lock(mutex_);
  for (auto& span : spans) {
    if (queue_.size() < max_queued)
      queue_.push_back(std::move(span));
    else
      ++dropped_;
  }
}

bool SpanExporter::send_batch() {
  constexpr std::size_t max_batch = 2048;
  std::vector<Span> batch;
  std::unique_lock lock(mutex_);
  for (; !queue_.empty() && batch.size() < max_batch; queue_.pop_front()) batch.push_back(std::move(queue_.front()));
  lock.unlock();
  if (batch.empty()) return false;
  try {
    send_(encode_otlp(resource_, batch));
    return batch.size() == max_batch;
  } catch (const std::exception& error) {
    lock.lock();
    dropped_ += batch.size();
    last_error_ = error.what();
    return false;
  }
}

void SpanExporter::run(const std::stop_token& stopping) {
  std::condition_variable_any sleeper;
  std::chrono::steady_clock::time_point next_warning;
  for (bool more = false, last = false; more || !last;) {
    std::unique_lock lock(mutex_);
    if (!more) sleeper.wait_for(lock, stopping, std::chrono::milliseconds(200), [] { return false; });
    last = stopping.stop_requested();
    const auto now = std::chrono::steady_clock::now();
    const auto dropped = now < next_warning ? 0 : std::exchange(dropped_, 0);
    lock.unlock();
    if (dropped > 0) {
      next_warning = now + std::chrono::minutes(1);
      log_.warn("dropped " + std::to_string(dropped) +
                " spans: " + (last_error_.empty() ? "the export queue is full" : std::exchange(last_error_, {})) +
                "; check the collector at --otlp-endpoint");
    }
    more = send_batch();
  }
}

}  // namespace quadrille::telemetry
