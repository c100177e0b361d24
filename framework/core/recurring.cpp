#include "core/recurring.hpp"

#include "core/contained.hpp"

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>

namespace quadrille {

class Recurring::Pool {
 public:
  using Steady = std::chrono::steady_clock;

  /// The pool ends with its last task, so that a process without tasks has no threads and may fork.
  static std::shared_ptr<Pool> shared(bool creates) {
    static std::mutex mutex;
    static std::weak_ptr<Pool> known;
    const std::scoped_lock lock(mutex);
    auto pool = known.lock();
    if (!pool && creates) known = pool = std::make_shared<Pool>();
    return pool;
  }

  ~Pool() {
    std::unique_lock lock(mutex_);
    is_closing_ = true;
    changed_.notify_all();
    spare_.notify_all();
    ended_.wait(lock, [this] { return threads_.empty(); });
  }

  void add(Recurring& task) {
    const std::scoped_lock lock(mutex_);
    if (threads_.empty()) grow();
    tasks_.push_back(&task);
    changed_.notify_one();
  }
  void wake(Recurring& task, Pause within) {
    const auto due = Steady::now() + within;
    const std::scoped_lock lock(mutex_);
    if (due >= task.due_) return;
    task.due_ = due;
    changed_.notify_one();
  }
  void remove(Recurring& task) {
    std::unique_lock lock(mutex_);
    tasks_.remove(&task);
    ended_.wait(lock, [&] { return !task.is_running_; });
  }
  void reserve() {
    const std::scoped_lock lock(mutex_);
    needed_at_ = Steady::now();
    for (auto count = threads_.size(); count < tasks_.size(); ++count) grow();
  }

 private:
  using Threads = std::list<std::jthread>;
  static constexpr std::size_t min_threads = 3;
  static constexpr std::chrono::seconds surplus_lifetime{2};

  /// If the system refuses a thread, tasks wait for the existing ones.
  void grow() {
    const auto place = threads_.emplace(threads_.end());
    try {
      *place = std::jthread([this, place] { work(place); });
      ++idle_;
      needed_at_ = Steady::now();
    } catch (const std::system_error&) {
      threads_.erase(place);
      if (threads_.empty()) throw;
    }
  }

  /// One idle thread waits for the next task, and the others wait for its place.
  void work(Threads::iterator self) {
    sigset_t of_the_process;
    sigemptyset(&of_the_process);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&of_the_process, signal);
    pthread_sigmask(SIG_BLOCK, &of_the_process, nullptr);
    std::unique_lock lock(mutex_);
    while (!is_closing_) {
      if (!has_watcher_) {
        if (auto* task = await_task(lock)) run(*task, lock);
      } else if (threads_.size() > min_threads && Steady::now() > needed_at_ + surplus_lifetime) {
        break;
      } else {
        spare_.wait_for(lock, surplus_lifetime);
      }
    }
    --idle_;
    retired_.clear();
    retired_.splice(retired_.end(), threads_, self);
    ended_.notify_all();
  }

  Recurring* await_task(std::unique_lock<std::mutex>& lock) {
    constexpr std::chrono::milliseconds short_run{5};
    has_watcher_ = true;
    while (!is_closing_) {
      Recurring* next = nullptr;
      for (auto* task : tasks_)
        if (!task->is_running_ && (next == nullptr || task->due_ < next->due_)) next = task;
      auto start = next == nullptr ? Steady::now() + until_woken : next->due_;
      // Most runs are short, so the last idle thread waits for one to end before the pool grows.
      if (idle_ == 1 && threads_.size() >= min_threads) start += short_run;
      if (start <= Steady::now()) {
        has_watcher_ = false;
        return next;
      }
      changed_.wait_until(lock, start);
    }
    return nullptr;
  }

  void run(Recurring& task, std::unique_lock<std::mutex>& lock) {
    task.is_running_ = true;
    task.due_ = Steady::time_point::max();
    if (--idle_ == 0) grow();
    spare_.notify_one();
    lock.unlock();
    std::optional<Pause> pause = pause_after_exception;
    run_contained([&] { pause = task.task_(); });
    lock.lock();
    if (pause)
      task.due_ = std::min(task.due_, Steady::now() + *pause);
    else
      tasks_.remove(&task);
    task.is_running_ = false;
    ++idle_;
    changed_.notify_one();
    ended_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable spare_;
  std::condition_variable ended_;
  std::list<Recurring*> tasks_;
  std::size_t idle_ = 0;
  bool has_watcher_ = false;
  bool is_closing_ = false;
  Steady::time_point needed_at_;
  Threads threads_;
  Threads retired_;
};

void Recurring::start(Task task, Pause first_pause) {
  task_ = std::move(task);
  due_ = Pool::Steady::now() + first_pause;
  pool_ = Pool::shared(true);
  pool_->add(*this);
}

void Recurring::wake(Pause within) {
  if (pool_) pool_->wake(*this, within);
}

void Recurring::stop() {
  stop_.request_stop();
  if (pool_) pool_->remove(*this);
}

void Recurring::reserve_threads() {
  if (const auto pool = Pool::shared(false)) pool->reserve();
}

}  // namespace quadrille
