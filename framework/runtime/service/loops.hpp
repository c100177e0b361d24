#pragma once

#include "core/clock.hpp"
#include "ports/broker.hpp"
#include "ports/outbox_source.hpp"
#include "ports/store.hpp"
#include "runtime/commands/command_runner.hpp"
#include "runtime/webhooks/notice_intake.hpp"
#include "runtime/common/drive.hpp"
#include "runtime/fencing/lease_keeper.hpp"
#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/exports/exporter.hpp"
#include "runtime/outbox/relay.hpp"
#include "runtime/service/housekeeper.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/retry_policy.hpp"
#include "runtime/timers/due_timers.hpp"
#include "runtime/timers/sweeper.hpp"
#include "telemetry/instruments.hpp"
#include "telemetry/log.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace quadrille::runtime {

/// What one instance of a participant does without being asked: leases, relay, dispatcher, sweeper, housekeeper. With
/// threads they work from construction to destruction, which lets them finish what is in hand, drains the outbox and
/// gives the leases back. With steps, destruction is the end of a process that was killed.
class Loops {
 public:
  struct Settings {
    std::string instance;
    std::chrono::milliseconds lease_time{10'000};
    std::chrono::milliseconds stop_timeout{10'000};  ///< for running steps at the end, and again for the outbox
    RetryPolicy retry;
    std::size_t batch = 100;
    std::uint32_t max_hops = Limits{}.max_hops;
    std::chrono::milliseconds poll{200};  ///< longest wait for a delivery, and between looks at what is due
    Drive drive = Drive::threads;
    int database_connections = 8;
    StepLimits step_limits;
    Tuning tuning;
    Layout layout;
    std::set<std::string> notice_steps{};  ///< that have a route of Edge::notice()
    bool catches_up = true;                ///< see Engine::Settings
  };
  struct Ports {
    Store& store;
    OutboxSource& source;
    Broker& broker;    ///< the dispatcher's
    Broker& measured;  ///< the relay's
    const Clock& clock;
  };

  /// Everything it is given outlives it.
  Loops(const Part& part, const Ports& ports, const telemetry::Log& log, telemetry::Instruments& instruments,
        Stopper& stopper, const Settings& settings);
  ~Loops();

  /// Goes on with more partitions or streams. Running steps are not affected.
  void follow(const Layout& layout);

  [[nodiscard]] const RetryPolicy& retry() const { return settings_.retry; }
  [[nodiscard]] LeaseKeeper& leases() { return *leases_; }
  [[nodiscard]] Relay& relay() { return *relay_; }
  [[nodiscard]] Engine& engine() { return *engine_; }
  [[nodiscard]] CommandRunner& commands() { return *commands_; }
  [[nodiscard]] NoticeIntake& notices() { return *notices_; }
  [[nodiscard]] Dispatcher& dispatcher() { return *dispatcher_; }
  [[nodiscard]] Sweeper& sweeper() { return *sweeper_; }
  [[nodiscard]] Housekeeper& housekeeper() { return *housekeeper_; }

 private:
  const telemetry::Log& log_;
  const Settings settings_;
  std::optional<LeaseKeeper> leases_;
  std::optional<Exporter> exporter_;
  std::optional<Relay> relay_;
  std::optional<Engine> engine_;
  std::optional<CommandRunner> commands_;
  std::optional<NoticeIntake> notices_;
  std::optional<DueTimers> timers_;
  std::optional<Dispatcher> dispatcher_;
  std::optional<Sweeper> sweeper_;
  std::optional<Housekeeper> housekeeper_;
};

}  // namespace quadrille::runtime
