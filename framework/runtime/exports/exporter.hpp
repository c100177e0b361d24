#pragma once

#include "ports/broker.hpp"
#include "ports/store.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/supervision.hpp"
#include "telemetry/log.hpp"

namespace quadrille::runtime {

/// Publishes the export queue, and reports what the broker does not take. A copy follows its event, and needs no
/// contract. Every instance takes part.
class Exporter {
 public:
  /// Everything outlives it.
  Exporter(const Part& part, Store& store, Broker& broker, const Clock& clock, const telemetry::Log& log);

  /// Whether this version of the contract has `publish_to`.
  [[nodiscard]] bool expects_work() const { return expects_work_; }
  /// Publishes the copies that are due. True if more may be due at once.
  bool publish_due();
  /// Queues the missing copies of the events in the outbox, because the data of an old format has none. It reads the
  /// outbox only once. The relay calls it before it publishes.
  void adopt_outbox();
  /// Marks the event's saga as stuck until the event is published.
  void report_rejected(const Event& event);

 private:
  void adopt(std::span<const Outbox::Entry> entries);
  [[nodiscard]] std::string cause_of(const Message& message, Published result) const;
  void note_failure(Transaction& transaction, WaitingMessage& row, const Message& copy, Published result) const;

  const Part& part_;
  Store& store_;
  Broker& broker_;
  const Clock& clock_;
  const telemetry::Log& log_;
  const std::string queue_;
  const Speaker speaker_;
  const bool expects_work_;
  bool has_adopted_outbox_ = false;
  std::chrono::steady_clock::time_point is_full_until_;  ///< no more rejections are reported before
};

}  // namespace quadrille::runtime
