#pragma once

#include "app/recovery/checkpoints.hpp"
#include "app/recovery/missed_events.hpp"
#include "app/recovery/missed_range.hpp"
#include "telemetry/log.hpp"

#include <stop_token>

namespace quadrille::recovery {

/// Keeps one participant consistent with one stream. It takes checkpoints. If the stream has lost one, it rewinds the
/// participant's consumers and republishes its events from the newest checkpoint that is left.
class StreamRepair {
 public:
  struct Context {
    std::string participant;
    Store& store;
    Broker& broker;
    const jetstream::StreamAdmin& admin;
    const Topology& topology;
    const telemetry::Log& log;
    const MissedEvents& missed;
  };
  struct Observation {
    std::uint64_t published = 0;
    jetstream::StreamState stream;
    std::vector<jetstream::ConsumerState> consumers;
  };

  explicit StreamRepair(Context context) : context_(std::move(context)) {}

  /// The stream was out of sight, so the next run also checks the time since the last checkpoint.
  void doubt() { doubted_ = true; }
  /// Safe to repeat after it has thrown.
  void run(const Observation& seen, const std::stop_token& stopping);
  [[nodiscard]] bool confirm_loss(const Observation& seen, const Checkpoint& checkpoint) const;
  /// See MissedEvents::Resend.
  [[nodiscard]] bool resend(const MissedEvents::Request& request, const std::stop_token& stopping) const;
  /// For a loss that this NATS user may not repair.
  void report_loss(const std::string& stream) const;

 private:
  [[nodiscard]] Checkpoint surviving_checkpoint(const jetstream::StreamState& stream) const;
  /// True if a consumer has skipped a message after this sequence. Collects the ids of the messages that it reads.
  [[nodiscard]] bool audit(const Observation& seen, std::uint64_t after, std::set<std::string>& ids,
                           const std::stop_token& stopping) const;
  void repair(const Observation& seen, const Checkpoint& base, bool lost, const std::stop_token& stopping);
  void rewind(const Observation& seen, std::uint64_t after);
  void republish_after(const jetstream::StreamState& stream, std::uint64_t position,
                       const std::set<std::string>& present, const std::stop_token& stopping) const;
  [[nodiscard]] Checkpoint checkpoint_of(const Observation& seen, const Checkpoint& previous) const;
  /// Asks for the messages between the checkpoint and the stream's first one. Returns the sequence up to which none is
  /// missing any more.
  [[nodiscard]] std::uint64_t ask_for_missed(const Observation& seen, const Checkpoint& previous);
  void raise_alarm(const std::string& cause) const;

  Context context_;
  bool doubted_ = true;
  std::string incarnation_;  ///< empty until a run has finished
  /// A late acknowledgement can make a recreated consumer skip a message, so a second audit follows each rewind.
  std::optional<std::uint64_t> audit_again_after_;
  std::chrono::steady_clock::time_point rewound_at_;
  int repeated_rewinds_ = 0;
  std::optional<MissedRange> missed_;
};

}  // namespace quadrille::recovery
