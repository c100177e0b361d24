#pragma once

#include "core/event.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/work/unit_of_work.hpp"
#include "telemetry/log.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::runtime {

/// Runs every step that an event starts, or that what it says today does. Thread-safe.
class EventHandler {
 public:
  EventHandler(const Part& part, const telemetry::Log& log)
      : part_(part), log_(log), heard_types_(part.heard_types()) {}

  struct Targets {
    std::set<std::string> steps;
    std::set<std::string> keys;  ///< of their aggregates
    std::string command_key;     ///< empty unless the event is an orchestrator's command
    /// WaitingMessage::item. Empty unless the event is an item of a fan-out whose steps share one aggregate of its own.
    FanOutItem item;
  };
  /// What the event starts; empty when it starts no step or cannot be read.
  [[nodiscard]] Targets targets(const Event& event) const;
  /// `attempt`: how often the event was delivered or tried, this time included. Throws what a step throws.
  void handle(const Event& event, UnitOfWork& unit, std::uint32_t attempt = 1) const;
  /// True when the event starts a compensation: that is tried for ever.
  [[nodiscard]] bool compensates(const Event& event) const;
  /// What went wrong with the event, as it may be shown, logged and published: without the personal data in it.
  [[nodiscard]] std::string shown(std::string error, const Event& event) const;

  /// To which types of events something here reacts.
  [[nodiscard]] const std::vector<std::string>& heard_types() const { return heard_types_; }
  /// What newer versions of the participant can do: see abilities_of().
  void know_newer(std::set<std::string> abilities) {
    const std::scoped_lock lock(mutex_);
    newer_ = abilities.empty() ? nullptr : std::make_shared<const std::set<std::string>>(std::move(abilities));
  }
  /// What older versions of the participant could do. Call it once.
  void know_older(const std::set<std::string>& abilities);
  [[nodiscard]] bool knows_older() const { return knows_older_; }
  /// Null if there is no newer version.
  [[nodiscard]] std::shared_ptr<const std::set<std::string>> newer() const {
    const std::scoped_lock lock(mutex_);
    return newer_;
  }
  /// Nothing here reacts to the event, and a newer version does: it is kept for that one.
  [[nodiscard]] bool leaves(const Event& event) const {
    const std::scoped_lock lock(mutex_);
    return newer_ && newer_->contains(event.type) && !may_start_something(event);
  }
  [[nodiscard]] bool may_start_something(const Event& event) const;

 private:
  [[nodiscard]] bool is_replaced(const std::string& type) const { return knows_older_ && replaced_types_.contains(type); }
  void run(const PlannedStep& step, const google::protobuf::Message& message, const Event& event, std::uint32_t attempt,
           UnitOfWork& unit) const;

  const Part& part_;
  const telemetry::Log& log_;
  const std::vector<std::string> heard_types_;
  std::set<std::string> replaced_types_;  ///< an older version had a step for them, and this one lacks their upcaster
  std::atomic<bool> knows_older_ = false;  ///< so replaced_types_ no longer changes
  mutable std::mutex mutex_;
  std::shared_ptr<const std::set<std::string>> newer_;
};

}  // namespace quadrille::runtime
