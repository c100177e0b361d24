#include "core/worker_pool.hpp"

#include <system_error>
#include <utility>

namespace quadrille {

WorkerPool::WorkerPool(std::size_t max_threads) : max_threads_(max_threads) {
  const std::scoped_lock lock(mutex_);
  grow();
}

WorkerPool::~WorkerPool() {
  std::unique_lock lock(mutex_);
  closing_ = true;
  posted_.notify_all();
  ended_.wait(lock, [this] { return threads_.empty(); });
}

void WorkerPool::post(std::function<void()> task) {
  {
    const std::scoped_lock lock(mutex_);
    if (idle_ == 0) grow();
    tasks_.push_back(std::move(task));
    if (!needs_waking()) return;
  }
  posted_.notify_one();
}

bool WorkerPool::needs_waking() { return !tasks_.empty() && asleep_ > 0 && !std::exchange(is_waking_, true); }

bool WorkerPool::is_starved() {
  const std::scoped_lock lock(mutex_);
  if (idle_ == 0 && !tasks_.empty()) grow();
  return idle_ == 0 && !tasks_.empty();
}

void WorkerPool::grow() {
  if (max_threads_ > 0 && threads_.size() >= max_threads_) return;
  const auto place = threads_.emplace(threads_.end());
  try {
    *place = std::jthread([this, place] { work(place); });
    ++idle_;
  } catch (const std::system_error&) {
    threads_.erase(place);
    if (threads_.empty()) throw;
  }
}

void WorkerPool::work(Threads::iterator self) {
  constexpr std::chrono::seconds max_idle{10};
  std::unique_lock lock(mutex_);
  for (;;) {
    for (auto woken = std::cv_status::no_timeout; tasks_.empty() && !closing_ && woken != std::cv_status::timeout;) {
      ++asleep_;
      woken = posted_.wait_for(lock, max_idle);
      --asleep_;
      is_waking_ = false;
    }
    if (tasks_.empty() && (closing_ || max_threads_ == 0 || threads_.size() > 1)) break;
    if (tasks_.empty()) continue;
    auto task = std::move(tasks_.front());
    tasks_.pop_front();
    // Growing by one at a time lets a few threads finish many short tasks.
    if (--idle_ == 0 && !tasks_.empty()) grow();
    if (idle_ == 0) all_busy_at_ = std::chrono::steady_clock::now();
    const bool wakes_next = needs_waking();
    lock.unlock();
    if (wakes_next) posted_.notify_one();
    task();
    task = nullptr;
    lock.lock();
    // A trickle of tasks wakes the threads in turn, so none of them would ever time out.
    if (++idle_ > 1 && tasks_.empty() && std::chrono::steady_clock::now() > all_busy_at_ + max_idle) break;
  }
  --idle_;
  retired_.clear();
  retired_.splice(retired_.end(), threads_, self);
  ended_.notify_all();
}

}  // namespace quadrille
