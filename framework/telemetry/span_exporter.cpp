#include "telemetry/span_exporter.hpp"

#include "core/backoff.hpp"
#include "core/contained.hpp"
#include "telemetry/otlp_encoding.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::telemetry {
namespace {

using std::chrono::steady_clock;

bool is_retryable(unsigned status) { return status == 429 || status == 502 || status == 503 || status == 504; }

std::string with_detail(const std::string& text, const std::string& detail) {
  return detail.empty() ? text : text + ": " + detail;
}

}  // namespace

SpanExporter::SpanExporter(ExportSettings settings, Send send, Warn warn)
    : settings_(std::move(settings)),
      send_(std::move(send)),
      warn_(std::move(warn)),
      thread_(contained_thread([this](const std::stop_token&) { run(); }, warn_)) {}

SpanExporter::~SpanExporter() {
  {
    const std::scoped_lock lock(mutex_);
    stop_by_ = steady_clock::now() + shutdown_time;
  }
  changed_.notify_one();
  thread_.request_stop();
  thread_.join();
}

void SpanExporter::add(std::vector<Span> spans) {
  const std::scoped_lock lock(mutex_);
  for (auto& span : spans) {
    if (queue_.size() >= settings_.max_queue) {
      ++dropped_;
      continue;
    }
    queue_.push_back(std::move(span));
    if (queue_.size() == 1 || queue_.size() == settings_.max_batch) changed_.notify_one();
  }
}

void SpanExporter::run() {
  for (auto batch = next_batch(); !batch.empty(); batch = next_batch()) deliver(batch);
  next_report_ = {};
  report();
}

std::vector<Span> SpanExporter::next_batch() {
  std::unique_lock lock(mutex_, std::defer_lock);
  for (;; lock.unlock()) {
    report();
    lock.lock();
    if (changed_.wait_for(lock, std::chrono::minutes(1), [this] { return stopping() || !queue_.empty(); })) break;
  }
  changed_.wait_for(lock, settings_.delay, [this] { return stopping() || queue_.size() >= settings_.max_batch; });
  changed_.wait_until(lock, std::max(backoff_until_, throttled_until_), [this] { return stopping(); });
  std::vector<Span> batch;
  for (; !queue_.empty() && batch.size() < settings_.max_batch; queue_.pop_front())
    batch.push_back(std::move(queue_.front()));
  return batch;
}

void SpanExporter::deliver(std::span<const Span> batch) {
  const auto request = encode_otlp(settings_.resource, batch, settings_.limits);
  if (request.size() > settings_.max_request_bytes) {
    if (batch.size() == 1) return note_problem(1, "a span exceeds the size limit of a request");
    deliver(batch.first(batch.size() / 2));
    return deliver(batch.subspan(batch.size() / 2));
  }
  const auto deadline = steady_clock::now() + settings_.batch_timeout;
  for (std::string reason = "the collector did not take them before the shutdown";;) {
    std::unique_lock lock(mutex_);
    changed_.wait_until(lock, std::max(backoff_until_, throttled_until_), [this] { return stopping(); });
    const bool last = stopping();
    // A shutdown ends the backoff, but not a pause that the collector has asked for.
    const bool too_late = std::max(steady_clock::now(), throttled_until_) >= stop_by_.load();
    if (!too_late) changed_.wait_until(lock, throttled_until_, [] { return false; });
    lock.unlock();
    if (too_late) return note_problem(batch.size(), reason);

    auto failure = attempt(request, batch.size(), deadline);
    if (!failure) {
      failures_ = 0;
      return;
    }
    reason = std::move(*failure);
    backoff_until_ = steady_clock::now() + Backoff{settings_.first_retry, std::chrono::seconds(8)}.delay(++failures_);
    if (last || std::max(backoff_until_, throttled_until_) >= deadline) return note_problem(batch.size(), reason);
  }
}

std::optional<std::string> SpanExporter::attempt(const std::string& request, std::size_t spans, Instant deadline) {
  deadline = std::min(deadline, steady_clock::now() + settings_.request_timeout);
  Reply reply;
  try {
    reply = send_(request, [&] { return steady_clock::now() >= std::min(deadline, stop_by_.load()); });
  } catch (const std::exception& error) {
    return error.what();
  }
  if (reply.status / 100 == 2) {
    const auto [rejected, message] = decode_partial_success(reply.body);
    if (rejected > 0 || !message.empty())
      note_problem(std::min<std::uint64_t>(rejected, spans),
                   with_detail(rejected > 0 ? "the collector rejected them" : "the collector warns", message));
    return std::nullopt;
  }
  auto reason = with_detail("the collector answered with HTTP status " + std::to_string(reply.status),
                            decode_status_message(reply.body));
  if (!is_retryable(reply.status)) {
    note_problem(spans, reason);
    return std::nullopt;
  }
  throttled_until_ = steady_clock::now() + std::min<std::chrono::seconds>(reply.retry_after, std::chrono::hours(1));
  return reason;
}

void SpanExporter::note_problem(std::size_t dropped, const std::string& reason) {
  const std::scoped_lock lock(mutex_);
  if (dropped > 0 || dropped_ == 0) problem_ = reason;
  dropped_ += dropped;
}

void SpanExporter::report() {
  if (steady_clock::now() < next_report_) return;
  std::unique_lock lock(mutex_);
  const auto dropped = std::exchange(dropped_, 0);
  const auto problem = std::exchange(problem_, {});
  lock.unlock();
  if (dropped == 0 && problem.empty()) return;
  next_report_ = steady_clock::now() + std::chrono::minutes(1);
  warn_(dropped == 0 ? problem
                     : "dropped " + std::to_string(dropped) + " spans: " +
                           (problem.empty() ? "the export queue is full" : problem) + "; check the OTLP collector");
}

}  // namespace quadrille::telemetry
