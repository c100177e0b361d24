#include "http/request_queue.hpp"

#include <utility>

namespace quadrille::http {

bool RequestQueue::add(Entry entry) {
  std::unique_lock lock(mutex_);
  if (running_ < capacity_.workers) {
    ++running_;
    lock.unlock();
    pool_.post([this, first = std::move(entry)]() mutable { work(std::move(first)); });
    return false;
  }
  bytes_ += entry.bytes;
  waiting_.push_back(std::move(entry));
  lock.unlock();
  expire(std::chrono::steady_clock::now());
  return true;
}

void RequestQueue::expire(Time now) {
  std::vector<Entry> refused;
  {
    const std::scoped_lock lock(mutex_);
    const auto is_full = [this] {
      return waiting_.size() > 1 && (waiting_.size() > capacity_.requests || bytes_ > capacity_.bytes);
    };
    while (is_full() || (!waiting_.empty() && waiting_.front().deadline <= now)) {
      bytes_ -= refused.emplace_back(std::move(waiting_.front())).bytes;
      waiting_.pop_front();
      refused_at_ = now;
    }
  }
  for (const auto& entry : refused) entry.finish(Turn::refused);
}

void RequestQueue::work(Entry first) {
  first.finish(Turn::at_once);
  for (bool is_refused = false; const auto next = take_next(is_refused);) {
    is_refused = next->is_abandoned();
    next->finish(is_refused ? Turn::refused : Turn::after_waiting);
  }
}

std::optional<RequestQueue::Entry> RequestQueue::take_next(bool has_refused) {
  constexpr std::chrono::milliseconds overload_memory{500};
  const auto now = std::chrono::steady_clock::now();
  const std::scoped_lock lock(mutex_);
  if (has_refused) refused_at_ = now;
  if (waiting_.empty()) {
    --running_;
    return std::nullopt;
  }
  // Under overload, the oldest request would always be served just before its client gives up. The newest goes first
  // then, so that the served requests stay fast. A queue that gets through all its requests stays fair.
  const bool is_overloaded = refused_at_ && now < *refused_at_ + overload_memory;
  const auto place = is_overloaded ? waiting_.end() - 1 : waiting_.begin();
  auto entry = std::move(*place);
  waiting_.erase(place);
  bytes_ -= entry.bytes;
  return entry;
}

}  // namespace quadrille::http
