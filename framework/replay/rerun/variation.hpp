#pragma once

#include "replay/rerun/own_tables.hpp"
#include "testing/world.hpp"

/// Adapts a recorded case to the world in which its variation runs.
namespace quadrille::rerun {

/// How long a variation goes on after the end of its record.
inline constexpr std::chrono::days horizon{50 * 365};

[[nodiscard]] testing::World::Settings variation_settings(const Plan& plan, const casefile::v1::Variation& variation);

/// Gives a command whose correlation value this run does not know the newest one of aggregate `key`. The recorded
/// value may be lost, or the step that chose it may have chosen another one now.
void correlate(const runtime::Part& part, const runtime::PlannedStep& step, Transaction& transaction,
               const std::string& key, google::protobuf::Message& command);

/// The recorded run whose answers a run on the trigger of `item` gets. For a join, that is the arrival that completed
/// it.
[[nodiscard]] const Item* answering_item(const Plan& plan, const Item* item);

/// Marks the tables that `item` does not find as it did in the recording, because other runs are `done` before it.
void note_other_order(const Plan& plan, const Item* item, const std::set<const Item*>& done, OwnTables& tables);

/// What a run adds to the variation's clock to see its recorded time, unless it is over a second late. A timer without
/// such a time adds the `largest` offset so far, so that it never seems early to the step that armed it.
[[nodiscard]] TimePoint::duration time_offset(const PlannedRun& run, TimePoint now, TimePoint::duration& largest);

/// A trace context with the same rounds and items, and without random ids.
[[nodiscard]] std::string scope_only(const std::string& trace_context);

/// Whether the item is a command that the variation sends. One without events is sent only if it is a provider's result
/// or is varied itself, because a client's refused command would change the saga at another time.
[[nodiscard]] bool is_sent_again(const Item& item, const casefile::v1::Variation& variation);
/// The time of the last event or command.
[[nodiscard]] TimePoint end_of(const Plan& plan);

}  // namespace quadrille::rerun
