#pragma once

#include "runtime/ordering/stream_order.hpp"
#include "runtime/steps/supervision.hpp"
#include "runtime/steps/tally.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace quadrille::runtime {

/// How long the response to an idempotency key is stored.
inline constexpr std::chrono::hours response_retention{24};
/// Providers resend for days, so only `quadrille archive expire` removes the id of a webhook.
inline constexpr std::chrono::days delivery_retention{36'500};
/// How long an orchestrator's command is known to be answered.
inline constexpr std::chrono::days executed_command_retention{30};

struct StreamVersion {
  StreamName stream;
  std::uint64_t version = 0;
};

/// The rows that the jobs of a transaction need. They are read together.
struct RowRequest {
  std::vector<Inbox::Key> claims;
  std::set<StreamName> streams;
  std::vector<IdempotencyKeys::Name> requests;
  std::vector<std::string> commands;  ///< whose calls are needed
  std::set<PendingName> pending;
  std::set<StreamName> whole_streams;  ///< of aggregates, from their first event
  std::set<StreamName> notice_streams;
  std::set<std::string> notice_aggregates;  ///< as index_key() gives them
};

/// The open transaction as its jobs see it.
struct JobRows {
  Transaction& transaction;
  Speaker speaker;
  TimePoint now;
  Tally& tally;
  VersionFence versions;
  StreamOrder order;
  std::vector<bool> claimed;  ///< parallel to RowRequest::claims
  IdempotencyKeys::Entries responses;
  std::vector<CallRecord> calls;  ///< Calls::of_jobs()
  std::map<PendingName, std::optional<WaitingMessage>> pending;
  std::map<StreamName, History> first_pages;  ///< of RowRequest::whole_streams
  std::map<StreamName, std::uint64_t> oldest_notices;
  std::vector<WaitingMessage> notices_in_line;               ///< of RowRequest::notice_aggregates
  std::optional<std::vector<WaitingMessage>> later_pending;  ///< in the streams of `pending`; read on demand
  // Written together after the last job.
  std::vector<WaitingMessage> new_pending;
  std::vector<WaitingMessage> new_notices;
  IdempotencyKeys::Entries new_responses;
  IdempotencyKeys::Entries new_deliveries;     ///< of webhooks
  IdempotencyKeys::Entries executed_commands;  ///< of orchestrators

  /// Locked until the transaction ends. A row that no job has requested costs a round trip.
  [[nodiscard]] const std::optional<WaitingMessage>& find_pending(const PendingName& name);
  void remove_pending(const PendingName& name);
};

}  // namespace quadrille::runtime
