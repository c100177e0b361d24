#pragma once

#include "contract/model.hpp"
#include "operations/erasure/personal_values.hpp"
#include "operations/erasure/stored_rows.hpp"
#include "runtime/steps/hand.hpp"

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
  const Texts& saga_ids;
  const std::vector<Event>& events;  ///< of these sagas, from all databases
};

/// Erases the values from every framework table of the participant's database, which needs its owner.
[[nodiscard]] RowCounts erase_rows(Transaction& transaction, const contract::Participant& participant,
                                   const ErasureScope& scope);

/// Adds an audit row for each saga that has none yet, and a second one for a claim. Returns their message ids.
std::set<std::string> audit_erasure(Transaction& transaction, const std::string& participant, const ErasureScope& scope,
                                    const runtime::Hand& hand);
/// Returns the saga id in the message id of such a row, and passes a claim on to `values`.
[[nodiscard]] std::string read_audited_saga(std::string name, PersonalValues& values);

}  // namespace quadrille::erasure
