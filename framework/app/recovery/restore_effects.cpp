#include "app/recovery/restore_effects.hpp"

#include "app/recovery/database_checks.hpp"
#include "app/recovery/query.hpp"
#include "contract/message_value.hpp"
#include "core/envelope.hpp"
#include "core/time_text.hpp"
#include "postgres/array_text.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/exit_code.hpp"
#include "runtime/config/settings.hpp"
#include "runtime/steps/supervision.hpp"
#include "runtime/work/event_handler.hpp"

#include <algorithm>

namespace quadrille::recovery {
namespace {

/// One attempt to prove a row of quadrille.unproven.
class Rerun final : runtime::StepDatabase {
 public:
  Rerun(const runtime::Part& part, const runtime::EventHandler& handler, Store& store, std::string id)
      : part_(part), handler_(handler), transaction_(store.begin()), id_(std::move(id)) {}

  /// Commits the step's effects, or returns the reason why they stay unproven.
  std::string run(bool after_unproven) {
    try {
      if (!load()) return "";
      const auto decision = decide();
      if (calls_outside_) before_outside_call({});  // the step has caught the error
      if (!same_events(decision.events)) return "the step returns other events now; check its holds and SQL";
      if (after_unproven && uses_database_)
        return "its holds and SQL were not restored, because they may depend on this saga's item above; correct that "
               "one first, then this one";
      if (decision.rows.timers.has_requested_changes)
        return "the step moves or cancels timers; check its timers, holds and SQL";
      restore_timers(decision);
      recovery::query(*transaction_, "DELETE FROM quadrille.unproven WHERE id = $1::uuid", {id_});
      transaction_->commit();
      return "";
    } catch (const std::exception& error) {
      return runtime::shown_error(trigger_ ? handler_.shown(error.what(), *trigger_) : error.what());
    } catch (...) {
      return "the step throws an unknown exception";
    }
  }

 private:
  void use(const std::function<void(Transaction&)>& operation) override {
    uses_database_ = true;
    operation(*transaction_);
  }
  void before_outside_call(runtime::AfterReads /*after_reads*/) override {
    calls_outside_ = true;
    throw Error(Disposition::park,
                "the step calls another system, so it was not rerun; redo its holds and SQL, or just accept this item "
                "if its code has none");
  }

  /// False if another run has proven the step.
  bool load() {
    const auto rows = recovery::query(
        *transaction_, "SELECT step, subject, payload FROM quadrille.unproven WHERE id = $1::uuid FOR UPDATE", {id_});
    if (rows.empty()) return false;
    step_ = rows[0][0];
    Texts ids;
    for (const auto& row :
         recovery::query(*transaction_, "SELECT unnest(event_ids) FROM quadrille.unproven WHERE id = $1::uuid", {id_}))
      ids.push_back(row[0]);
    places_ = transaction_->events().find(ids);
    for (auto& place : places_)
      place.event.payload = postgres::from_bytea(
          query_text(*transaction_, "SELECT payload FROM quadrille.events WHERE id = $1::uuid", {place.event.id}));
    if (rows[0][1].empty()) return true;
    Message message{rows[0][1], {}, postgres::from_bytea(rows[0][2])};
    for (const auto& header :
         recovery::query(*transaction_,
                         "SELECT h.* FROM quadrille.unproven, jsonb_each_text(headers) h WHERE id = $1::uuid", {id_}))
      message.headers[header[0]] = header[1];
    trigger_ = to_event(message);
    return true;
  }

  /// The version that an aggregate had before the step.
  std::uint64_t version_before(const StreamName& stream) {
    for (const auto& place : places_)
      if (place.event.stream == stream) return place.event.version - 1;
    return query_number(
        *transaction_,
        "SELECT max(version) FROM quadrille.events WHERE category = $1 AND key = $2 AND position < $3::bigint",
        {stream.category, stream.key, std::to_string(places_.front().position)});
  }

  runtime::Decision decide() {
    const auto& first = places_.at(0).event;
    auto keys = trigger_ ? handler_.targets(*trigger_).keys : std::set<std::string>{};
    for (const auto& place : places_) keys.insert(place.event.stream.key);
    runtime::UnitOfWork unit(part_, *this, {.max_message_bytes = SIZE_MAX, .max_hops = UINT32_MAX}, first.recorded_at);
    runtime::KnownAggregates none(1);
    const auto streams = unit.recall(keys, none);
    auto histories = transaction_->events().load_rest(streams, "");
    for (auto& [stream, history] : histories) history.events.resize(version_before(stream));
    std::erase_if(histories, [](const auto& entry) { return entry.second.events.empty(); });
    unit.fold(streams, histories);
    if (trigger_)
      handler_.handle(*trigger_, unit, first.attempt);
    else
      unit.run(part_.step(step_), v1::Timer(),
               {.key = first.stream.key,
                .saga_id = first.saga_id,
                .id = first.causation_id,
                .hops = first.hops - 1,
                .traceparent = first.traceparent});
    return unit.take_decision();
  }

  bool same_events(const std::vector<Event>& events) {
    for (const auto& event : events)
      for (const auto& place : places_)
        if (const auto& original = place.event; event.stream == original.stream && event.version == original.version &&
                                                event.type == original.type &&
                                                contract::have_same_value(*part_.parse(event.type, event.payload),
                                                                          *part_.parse(event.type, original.payload)))
          original_ids_[event.id] = original.id;
    return events.size() == places_.size() && original_ids_.size() == places_.size();
  }

  /// Replaces the timers that were derived from the contract with those that the step arms.
  void restore_timers(const runtime::Decision& decision) {
    std::set<std::string> derived;  // a later step has cancelled the others
    for (const auto& place : places_)
      for (const auto& row : recovery::query(
               *transaction_, "DELETE FROM quadrille.deadlines WHERE saga_id = $1 AND causation_id = $2 RETURNING step",
               {place.event.saga_id, place.event.id}))
        derived.insert(row[0]);
    for (auto timer : decision.rows.timers.armed) {
      if (!part_.orchestrates() && !derived.contains(timer.step)) continue;
      timer.causation_id = original_ids_.at(timer.causation_id);
      const auto stream = part_.stream_of(timer.key);
      const auto fired =
          recovery::query(*transaction_,
                          "SELECT 1 FROM quadrille.events WHERE category = $1 AND key = $2 AND causation_id = $3 "
                          "AND type = ANY ($4::text[])",
                          {stream.category, stream.key, timer.causation_id,
                           postgres::array_of(part_.step(timer.step).declared->emits())});
      if (fired.empty()) transaction_->deadlines().arm(std::span(&timer, 1));
    }
  }

  const runtime::Part& part_;
  const runtime::EventHandler& handler_;
  const std::unique_ptr<Transaction> transaction_;
  const std::string id_;
  std::string step_;
  std::optional<Event> trigger_;
  std::vector<EventLog::Place> places_;
  std::map<std::string, std::string> original_ids_;  ///< by the id in the rerun
  bool uses_database_ = false;
  bool calls_outside_ = false;
};

/// Returns the number of proven steps.
std::size_t rerun_all(const runtime::Part& part, Store& store, const telemetry::Log& log) {
  const runtime::EventHandler handler(part, log);
  std::set<std::string> unproven_sagas;
  std::size_t proven = 0;
  for (const auto& row :
       query(store, "SELECT id, saga_id, step, subject FROM quadrille.unproven WHERE position > 0 ORDER BY position")) {
    const auto* step = part.declared().find_step(row[2]);
    if (!row[3].empty() || (step != nullptr && step->start == contract::Start::timer)) {
      const auto reason = Rerun(part, handler, store, row[0]).run(unproven_sagas.contains(row[1]));
      if (reason.empty()) {
        if (++proven % 10'000 == 0) log.info("reran " + std::to_string(proven) + " steps");
        continue;
      }
      query(store, "UPDATE quadrille.unproven SET reason = $2 WHERE id = $1::uuid", {row[0], reason});
    }
    unproven_sagas.insert(row[1]);
  }
  return proven;
}

}  // namespace

int restore_effects_command(int argc, char** argv, Participant& participant, const std::string& name,
                            runtime::SettingsScope scope) {
  scope.purpose = runtime::SettingsScope::Purpose::replay;
  const auto [settings, exit_code] = runtime::parse_settings(argc - 1, argv + 1, name, scope);
  if (exit_code) return *exit_code;
  const telemetry::Log log(name, settings.log_level, settings.log_format);
  try {
    const runtime::Part part(participant, settings.timeouts);
    const auto store = postgres::connect({.url = settings.database_url, .application_name = "quadrille-recover"});
    claim_database(*store, name);
    // The order of concurrent steps is not recorded, so one may succeed only after others.
    while (const auto proven = rerun_all(part, *store, log))
      log.info("restored the effects of " + std::to_string(proven) + " steps");
    return 0;
  } catch (const std::exception& error) {
    log.error(error.what());
    return exit_code_of(error);
  }
}

}  // namespace quadrille::recovery
