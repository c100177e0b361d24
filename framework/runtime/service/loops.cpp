#include "runtime/service/loops.hpp"

#include "core/subject.hpp"
#include "core/uuid.hpp"

#include <cstdint>
#include <vector>

namespace quadrille::runtime {
namespace {

/// Unique to this process: a restarted instance of the same name must not share an epoch with a frozen one.
std::string lease_owner(const std::string& instance) { return instance + "/" + new_uuid().substr(0, 8); }

std::vector<std::string> lane_leases(const Layout& layout) {
  std::vector<std::string> names;
  for (std::uint32_t lane = 0; lane < layout.partitions; ++lane) names.push_back(lane_lease(lane));
  return names;
}

}  // namespace

Loops::Loops(const Part& part, const Ports& ports, const telemetry::Log& log, telemetry::Instruments& instruments,
             Stopper& stopper, const Settings& settings)
    : log_(log), settings_(settings) {
  const auto& [store, source, broker, measured, clock] = ports;
  const Limits limits{.max_message_bytes = broker.max_message_bytes(), .max_hops = settings_.max_hops};
  leases_.emplace(store, log, lease_owner(settings_.instance), std::vector<std::string>{Relay::lease_name},
                  settings_.lease_time, &instruments, lane_leases(settings_.layout), settings_.drive, clock);
  exporter_.emplace(part, store, measured, clock, log);
  // Each removal is a transaction, so the relay gathers entries. Exports wait for it, and get a shorter time.
  const std::chrono::milliseconds until_removal(exporter_->expects_work() ? 20 : 100);
  relay_.emplace(store, source, measured, *leases_, clock, log, stopper,
                 Relay::Settings{.until_removal = settings_.drive == Drive::threads ? until_removal : 0 * until_removal,
                                 .beat = [&instruments] { instruments.heartbeats.beat(telemetry::Loop::relay); },
                                 .drive = settings_.drive,
                                 .layout = settings_.layout,
                                 .exporter = &*exporter_});
  engine_.emplace(Engine::Context{part, store, *leases_, clock, log, instruments, stopper,
                                  [this](std::vector<Outbox::Entry> recorded) { relay_->offer(std::move(recorded)); }},
                  Engine::Settings{.batch = settings_.batch,
                                   .database_connections = settings_.database_connections,
                                   .max_attempts = settings_.retry.max_attempts,
                                   .tuning = settings_.tuning,
                                   .limits = limits,
                                   .step_limits = settings_.step_limits,
                                   .drive = settings_.drive,
                                   .notice_steps = settings_.notice_steps,
                                   .catches_up = settings_.catches_up});
  commands_.emplace(*engine_, settings_.retry);
  notices_.emplace(*engine_, *commands_, settings_.retry, [this] { dispatcher_->wake(); });
  timers_.emplace(*engine_, settings_.retry);
  dispatcher_.emplace(*engine_, broker, settings_.retry, settings_.poll, settings_.layout,
                      WaitingRoom::JobMakers{std::bind_front(&NoticeIntake::jobs_for, &*notices_), std::bind_front(&DueTimers::jobs_for, &*timers_)});
  sweeper_.emplace(*engine_, *dispatcher_);
  housekeeper_.emplace(*engine_, source, notices_->health());
}

void Loops::follow(const Layout& layout) {
  relay_->follow(layout);
  dispatcher_->follow(layout);
  leases_->share(lane_leases(layout));
}

Loops::~Loops() {
  sweeper_->stop();
  dispatcher_->stop();
  engine_->stop(settings_.stop_timeout);
  housekeeper_.reset();
  sweeper_.reset();
  dispatcher_.reset();
  if (settings_.drive == Drive::threads && !relay_->drain(settings_.stop_timeout))
    log_.warn("stopped with events in the outbox; the next instance publishes them");
  relay_.reset();
  leases_.reset();
  if (engine_->health().abandoned > 0) engine_->context().stopper.steps_still_run();
}

}  // namespace quadrille::runtime
