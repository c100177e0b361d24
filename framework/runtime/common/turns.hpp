#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>

namespace quadrille::runtime {

/// Lets threads go one after the other, in the order of their arrival. One that takes long loses its turn. Thread-safe.
class Turns {
 public:
  /// The turn ends when the result is destroyed, on any thread.
  [[nodiscard]] std::shared_ptr<void> take() {
    constexpr std::chrono::seconds longest{2};
    std::unique_lock lock(mutex_);
    const auto ticket = tickets_++;
    for (auto seen = current_; seen < ticket; seen = current_)
      if (!changed_.wait_for(lock, longest, [&] { return current_ != seen; })) end(seen);
    return {this, [ticket](Turns* turns) {
              const std::scoped_lock ending(turns->mutex_);
              turns->end(ticket);
            }};
  }

 private:
  void end(std::uint64_t ticket) {
    if (current_ == ticket) ++current_;
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t tickets_ = 0;
  std::uint64_t current_ = 0;
};

}  // namespace quadrille::runtime
