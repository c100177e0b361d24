#include "core/recurring.hpp"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <future>
#include <latch>
#include <thread>
#include <utility>

namespace quadrille {
namespace {

TEST(Recurring, TasksThatBlockDelayNoOther) {
  constexpr int count = 12;
  std::latch all_run(count + 1);
  std::atomic<int> runs = 0;
  std::array<Recurring, count> tasks;
  for (auto& task : tasks)
    task.start([&] {
      all_run.arrive_and_wait();
      ++runs;
      return std::nullopt;
    });
  all_run.arrive_and_wait();
  for (auto& task : tasks) task.stop();
  EXPECT_EQ(runs, count) << "stop() waits for a run";
}

TEST(Recurring, TaskThatThrowsRunsAgain) {
  std::latch runs(2);
  bool has_thrown = false;
  Recurring task;
  task.start([&] {
    runs.count_down();
    if (!std::exchange(has_thrown, true)) throw std::bad_alloc();
    return std::nullopt;
  });
  runs.wait();
}

TEST(Recurring, NoWakeIsLostAndRunsDoNotOverlap) {
  constexpr int wakes = 5000;
  std::atomic<int> sent = 0;
  std::atomic<int> running = 0;
  std::promise<void> saw_last;
  Recurring task;
  task.start([&]() -> std::optional<Recurring::Pause> {
    EXPECT_EQ(++running, 1);
    const int seen = sent;
    std::this_thread::sleep_for(std::chrono::microseconds(100));
    --running;
    if (seen < wakes) return Recurring::until_woken;
    saw_last.set_value();
    return std::nullopt;
  });
  for (int i = 0; i < wakes; ++i) {
    ++sent;
    task.wake();
  }
  EXPECT_EQ(saw_last.get_future().wait_for(std::chrono::minutes(1)), std::future_status::ready);
}

}  // namespace
}  // namespace quadrille
