#pragma once

#include "jetstream/stream_admin.hpp"
#include "ports/store.hpp"

namespace quadrille::recovery {

/// Finds messages that a participant's consumers count as handled and that its inbox does not have.
class DeliveryAudit {
 public:
  DeliveryAudit(Store& store, std::string participant, const std::vector<jetstream::ConsumerState>& consumers);

  /// Takes any messages of the consumers' stream.
  void add(std::span<const Delivery> messages);

  struct Skipped {
    jetstream::ConsumerState consumer;
    std::uint64_t messages = 0;
    std::uint64_t first = UINT64_MAX;  ///< sequence
  };
  [[nodiscard]] std::vector<Skipped> skipped() const;

 private:
  Store& store_;
  std::string participant_;
  TimePoint oldest_;
  std::map<std::string, Skipped> by_consumer_;
};

/// The inbox may have forgotten events that were recorded before this time.
[[nodiscard]] TimePoint inbox_horizon(Store& store);

/// Messages that were parked because an older version of their aggregate did not arrive.
[[nodiscard]] std::uint64_t count_parked_gaps(Store& store);
/// Lets them wait for that version again, and notes this in the audit trail.
void retry_parked_gaps(Store& store, const std::string& who);

}  // namespace quadrille::recovery
