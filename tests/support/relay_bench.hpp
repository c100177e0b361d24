#pragma once

#include "memory/memory_store.hpp"
#include "quadrille/error.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/outbox/relay.hpp"
#include "support/happened.hpp"
#include "support/scripted_broker.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <set>

namespace quadrille {

/// An outbox in memory, and a broker that answers as a test wants.
class RelayBench : public ::testing::Test, public runtime::Stopper {
 protected:
  explicit RelayBench(const Clock& clock = system_clock()) : clock_(clock) {}

  void stop_because(const std::string& reason) override {
    const std::scoped_lock lock(mutex_);
    reason_ = reason;
  }
  std::string stopped_because() {
    const std::scoped_lock lock(mutex_);
    return reason_;
  }

  std::vector<Outbox::Entry> record(const std::string& key, std::uint64_t count) {
    std::vector<Event> events;
    for (std::uint64_t version = 1; version <= count; ++version) events.push_back(support::happened(key, version));
    const auto transaction = store_.begin();
    transaction->events().append(events);
    return transaction->commit();
  }
  std::size_t left() { return store_.begin()->outbox().oldest(1'000).size(); }

  const Clock& clock_;
  memory::MemoryStore store_{clock_};
  runtime::PollingSource source_{store_};
  support::ScriptedBroker broker_;
  telemetry::Log log_{"tester", telemetry::Level::error, telemetry::Format::text};

 private:
  std::mutex mutex_;
  std::string reason_;
};

}  // namespace quadrille
