#pragma once

#include "contract/topology.hpp"
#include "runtime/inbox/beginning.hpp"
#include "support/payment_bench.hpp"
#include "unit/runtime/virtual_time.hpp"

namespace quadrille {

/// The scripted participant without threads. Its loops run, and time passes, only inside reaches().
class SteppedBench : protected VirtualTime, public PaymentBench {
 protected:
  SteppedBench() : PaymentBench(virtual_clock_) {}

  void start() {
    auto topology = contract::topology_of(part().declared());
    runtime::subscribe_durably(store_, broker_, topology);
    loops_ = std::make_unique<runtime::Loops>(
        part(), runtime::Loops::Ports{store_, source_, broker_, broker_, clock_}, log_, instruments_, *this,
        runtime::Loops::Settings{
            .instance = settings_.instance,
            .retry = {.max_attempts = settings_.max_attempts, .backoff = {.first = settings_.first_retry}},
            .poll = std::chrono::milliseconds(0),
            .drive = runtime::Drive::steps,
            .tuning = tuning_});
  }

  /// Ends the instance as a kill does, so the next one waits for its leases.
  void stop() { loops_.reset(); }

  void step() override {
    loops_->leases().step();
    static_cast<void>(loops_->dispatcher().step());
    if (loops_->housekeeper().step()) static_cast<void>(loops_->sweeper().step());
    static_cast<void>(loops_->relay().step());
  }

  /// Fails the first commit after the next run of a step. The next commit as such would be a lease renewal.
  void fail_commit_of_next_step(memory::MemoryStore::Moment when) {
    commit_has_failed_ = false;
    store_.on_moment([this, when, calls = payment_.calls.load()](memory::MemoryStore::Moment moment) {
      if (moment != when || payment_.calls == calls || std::exchange(commit_has_failed_, true)) return;
      if (moment == memory::MemoryStore::Moment::after_commit) {
        EXPECT_EQ(store_.unpublished(), 1U) << "this commit has not recorded the step's result";
      }
      throw Error(Disposition::retry, "commit failed");
    });
  }

  runtime::Tuning tuning_;
  bool commit_has_failed_ = false;
  std::unique_ptr<runtime::Loops> loops_;
};

}  // namespace quadrille
