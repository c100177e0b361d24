#pragma once

#include "app/recovery/stream_repair.hpp"
#include "jetstream/sequence_watch.hpp"

namespace quadrille::recovery {

/// Reports a shortened stream to a NATS user who may not fetch a checkpoint's message. StreamRepair relies on that
/// user's last message, which the next event replaces. This check runs in every instance, from before it publishes.
class SequenceCheck {
 public:
  explicit SequenceCheck(StreamRepair::Context context) : context_(std::move(context)) {}

  /// Makes the newest checkpoints the baseline, also those of another instance or of `quadrille recover`.
  void follow_checkpoints();
  /// Compares the streams with that baseline. Call it before the instance publishes.
  void start(const std::vector<StreamRepair::Observation>& all);
  /// Whether there is a new finding. It costs no request and no statement.
  [[nodiscard]] bool has_news();
  /// Raises the alarm for the findings. Safe to repeat after it has thrown.
  void report();

 private:
  [[nodiscard]] bool may_fetch(const std::string& stream) const;

  StreamRepair::Context context_;
  jetstream::SequenceWatch& watch_ = jetstream::sequence_watch_of(context_.broker);
  std::map<std::string, Checkpoint> checkpoints_;  ///< by stream
  std::set<std::string> shortened_;
};

}  // namespace quadrille::recovery
