#pragma once

#include "contract/model.hpp"
#include "operations/erasure/decisions.hpp"

namespace quadrille::erasure {

/// How many rows held values, by the kind of row.
using RowCounts = std::map<std::string, std::uint64_t>;
inline constexpr const char* event_rows = "events";
/// Snapshots cannot be searched, so they are deleted and counted every time.
inline constexpr const char* snapshot_rows = "snapshots";

/// Such as "events: 3, snapshots: 1".
[[nodiscard]] std::string counts_text(const RowCounts& counts);

/// SQL for the saga id in an audit row that names a saga, a call or an accepted review item.
inline constexpr const char* saga_of_audit_row =
    "CASE WHEN act = 'accept' THEN substring(why FROM ' of saga ([^:]*):') ELSE split_part(message_id, ':', 1) END";
/// The message ids by which audit rows can be about this event.
[[nodiscard]] Texts audit_names(const Event& event);

struct ErasureScope {
  const contract::Model& model;
  PersonalValues& values;
  const Decisions& decisions;
  const Pass& pass;
  const Texts& saga_ids;
  const std::vector<Event>& events;  ///< of these sagas, from all databases
};

/// Throws Error(stop) if the user may not change events.
void require_owner(Transaction& transaction, const std::string& participant);

/// Erases the values from every framework table of the participant's database, which needs its owner.
[[nodiscard]] RowCounts erase_rows(Transaction& transaction, const contract::Participant& participant,
                                   const ErasureScope& scope);

}  // namespace quadrille::erasure
