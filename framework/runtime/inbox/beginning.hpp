#pragma once

#include "ports/broker.hpp"
#include "ports/store.hpp"
#include "runtime/steps/part.hpp"
#include "telemetry/log.hpp"

#include <atomic>

namespace quadrille::runtime {

/// The participant's consumers in the deployed layout, or in that of a new deployment.
[[nodiscard]] Topology deployed_topology(const Part& part, Store& store, Broker& broker);

/// A consumer that somebody has deleted is made again where the participant began: the inbox drops what comes twice.
void begin_where_it_did(Store& store, Topology& topology);

/// Creates what is missing of the topology, and returns once the store has recorded where each consumer began. Without
/// that record, a lost consumer would be created again after the events that it has not delivered. Throws what the
/// store and the broker throw, and Error(retry) if the broker does not report its consumers.
void subscribe_durably(Store& store, Broker& broker, Topology topology);

/// Where the streams begin for a participant that starts with new events. That the first version it sees of a stream is
/// not the first tells nothing: the older ones may have been published before it listened, or may be in the hands of a
/// process that is frozen. So it asks the broker. One thread notes; any may ask.
class Beginning {
 public:
  Beginning(const Part& part, Store& store, Broker& broker, const telemetry::Log& log,
            std::uint32_t partitions = lane_count)
      : part_(part), store_(store), broker_(broker), log_(log), partitions_(partitions) {}

  /// Notes, once, where the durables began, before anything is received from them. Throws what the store throws.
  void note();
  /// There are further consumers to note. Call it on the thread that notes.
  void follow(std::uint32_t partitions) {
    partitions_ = partitions;
    noted_ = false;
  }
  [[nodiscard]] std::string consumer_of(const Message& message) const {
    return quadrille::consumer_of(part_.name(), message.subject, partitions_);
  }

  /// True for a republished event from before the participant subscribed. Call it on the thread that notes.
  [[nodiscard]] bool predates(const Delivery& delivery) const;

  /// The broker has lost events that will be published again, so no aggregate begins with a gap meanwhile.
  void expect_lost_events(bool expects) { expects_lost_events_ = expects; }
  [[nodiscard]] bool expects_lost_events() const { return expects_lost_events_; }

  enum class Answer {
    here,      ///< what is older was published before the participant listened
    not_yet,   ///< something older may still come; ask again
    not_told,  ///< the durable was made anew, from later on: nobody knows what was published in between
  };
  /// Whether a stream begins with this message: everything its durable has ever delivered before it was taken over, and
  /// none of that was an older version, or the gate would not ask.
  [[nodiscard]] Answer ask(const WaitingMessage& message);

 private:
  [[nodiscard]] bool made_anew(const ConsumerProgress& progress);

  const Part& part_;
  Store& store_;
  Broker& broker_;
  const telemetry::Log& log_;
  std::atomic<std::uint32_t> partitions_;
  std::map<std::string, std::string> since_;  ///< by consumer
  bool noted_ = false;
  std::atomic<bool> expects_lost_events_ = false;
};

}  // namespace quadrille::runtime
