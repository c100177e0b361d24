#include "operations/erasure/row_erasure.hpp"

#include "core/envelope.hpp"
#include "postgres/array_text.hpp"
#include "runtime/common/import_headers.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/exports.hpp"

#include <algorithm>

namespace quadrille::erasure {
namespace {

using postgres::array_of;

/// Follows a saga id in the audit row which says that the person has claimed the saga.
constexpr std::string_view claim_suffix = ":claimed";

class RowErasure {
 public:
  RowErasure(Transaction& transaction, const contract::Participant& participant, const ErasureScope& scope)
      : transaction_(transaction), participant_(participant), scope_(scope), sagas_(array_of(scope.saga_ids)) {}

  RowCounts run() {
    if (recovery::query_text(transaction_, "SELECT has_table_privilege('quadrille.events', 'UPDATE')") != "t")
      throw Error(Disposition::stop,
                  "erasing in the database of " + participant_.name + " needs its owner in --database-url");
    // Reading comes first, so that the rows which steps need are locked only briefly.
    std::vector<std::pair<std::string, std::string>> pending;
    for_each_pending(transaction_, participant_.name, [&](const std::string& queue, const WaitingMessage& message) {
      if (std::ranges::count(scope_.saga_ids, saga_of(message)) > 0) pending.emplace_back(queue, message.message_id);
    });
    erase_audit_texts();
    erase_arrivals();
    erase_events();
    change("step records", "DELETE FROM quadrille.step_records WHERE saga_id = ANY ($1::text[])", {sagas_});
    change(
        "call records",
        "UPDATE quadrille.calls SET request = '', answer = NULL, command = '', ended_command = '', expires_at = NULL "
        "WHERE saga_id = ANY ($1::text[]) AND (request <> '' OR answer <> '' OR command <> '' OR ended_command <> '')",
        {sagas_});
    change("review items",
           R"(UPDATE quadrille.unproven SET subject = NULL, headers = NULL, payload = NULL, )"
           R"(reason = regexp_replace(reason, '".*"', $2) WHERE saga_id = ANY ($1::text[]) AND )"
           R"((subject IS NOT NULL OR reason ~ '".*"'))",
           {sagas_, runtime::erased_text});
    for (const auto& [queue, id] : pending) erase_pending(queue, id);
    return counts_;
  }

 private:
  void change(const char* kind, const std::string& statement, const Texts& parameters) {
    if (const auto rows = query(transaction_, statement + " RETURNING 1", parameters).size()) counts_[kind] += rows;
  }

  void erase_events() {
    std::set<StreamName> streams;
    for (const auto& event : events_of_sagas(transaction_, scope_.saga_ids)) {
      streams.insert(event.stream);
      if (const auto payload = scope_.values.erased(event))
        change(event_rows, "UPDATE quadrille.events SET payload = $2::bytea WHERE id = $1::uuid",
               {event.id, postgres::to_bytea(*payload)});
    }
    const auto columns = postgres::columns_of(std::vector(streams.begin(), streams.end()));
    change(snapshot_rows,
           "DELETE FROM quadrille.snapshots WHERE (category, key) IN (SELECT * FROM unnest($1::text[], $2::text[]))",
           columns);
    const auto& texts = scope_.values.texts();
    change("correlation values",
           "DELETE FROM quadrille.correlations WHERE key = ANY ($1::text[]) AND value = ANY ($2::text[])",
           {columns[1], array_of(Texts(texts.begin(), texts.end()))});
  }

  void erase_arrivals() {
    for (const auto& row :
         query(transaction_, "SELECT join_id, slot, trigger FROM quadrille.arrivals WHERE saga_id = ANY ($1::text[])",
               {sagas_})) {
      const auto* step = participant_.find_step(row[0].substr(0, row[0].find('/')));
      const auto trigger = postgres::from_bytea(row[2]);
      if (step == nullptr || !scope_.values.parse(step->input, trigger))  // no program can complete this join
        change("join arrivals", "DELETE FROM quadrille.arrivals WHERE join_id = $1 AND slot = $2", {row[0], row[1]});
      else if (const auto erased = scope_.values.erased(step->input, trigger))
        change("join arrivals", "UPDATE quadrille.arrivals SET trigger = $3::bytea WHERE join_id = $1 AND slot = $2",
               {row[0], row[1], postgres::to_bytea(*erased)});
    }
  }

  /// An audit row names a message, a saga or a call. Who acted, how and when remains.
  void erase_audit_texts() {
    auto ids = scope_.saga_ids;
    for (const auto& event : scope_.events) std::ranges::move(audit_names(event), std::back_inserter(ids));
    Texts positions;  // of edits of messages that were never tied to a saga
    for (const auto& row :
         query(transaction_, "SELECT position, original FROM quadrille.audit WHERE position($1::bytea IN original) > 0",
               {postgres::to_bytea(scope_.values.reference().value)}))
      if (scope_.values.reference().occurs_in(postgres::from_bytea(row[1]))) positions.push_back(row[0]);
    change(
        "audit rows",
        "UPDATE quadrille.audit SET why = $4, original = NULL WHERE NOT starts_with(act, $5) AND (why <> $4 OR "
        "original <> '') AND (message_id = ANY ($1::text[]) OR position = ANY ($3::bigint[]) OR $6 = ANY (refers_to) "
        "OR refers_to && $2::text[] OR " +
            std::string(saga_of_audit_row) + " = ANY ($2::text[]))",
        {array_of(ids), sagas_, array_of(positions), runtime::erased_text, std::string(runtime::erase_action),
         scope_.values.reference().text()});
  }

  /// The export of the event as it is after the erasure. Empty if the contracts do not describe it.
  std::optional<Message> erased_export(const Message& row) {
    const auto event = std::ranges::find(scope_.events, decoded_header(row, "ce-id"), &Event::id);
    const auto* type = event == scope_.events.end() ? nullptr : scope_.model.find_event(event->type);
    if (type == nullptr || type->publish_to.empty()) return std::nullopt;
    const auto content = scope_.values.parse(event->type, scope_.values.erased(*event).value_or(event->payload));
    if (!content) return std::nullopt;
    return runtime::export_row(*event, runtime::export_of(*type, *event, *content)).message;
  }

  void erase_pending(const std::string& queue, const std::string& id) {
    auto& inbox = transaction_.inbox();
    const auto before = inbox.find_waiting(queue, id);
    if (!before || runtime::is_import(before->message)) return;
    auto after = *before;
    if (runtime::copy_in(after))
      after.message = erased_export(after.message).value_or(after.message);
    else if (auto payload = scope_.values.erased(to_event(after.message)))
      after.message.payload = std::move(*payload);
    if (!after.step.empty()) after.reason = runtime::erased_text;
    if (after.message == before->message && after.reason == before->reason) return;
    // Storing a message again does not replace its headers, and those of an export can hold values.
    if (after.message.headers != before->message.headers) inbox.remove_waiting(queue, std::span(&id, 1));
    inbox.put_waiting(queue, std::span(&after, 1));
    ++counts_["pending messages"];
  }

  Transaction& transaction_;
  const contract::Participant& participant_;
  const ErasureScope& scope_;
  const std::string sagas_;
  RowCounts counts_;
};

}  // namespace

Texts audit_names(const Event& event) {
  Texts names{event.id};
  if (v1::ActTaken action;
      event.type == action.GetTypeName() && action.ParseFromString(event.payload) && !action.message_id().empty())
    names.push_back(action.message_id());
  return names;
}

std::string counts_text(const RowCounts& counts) {
  std::string text;
  for (const auto& [kind, count] : counts) text += (text.empty() ? "" : ", ") + kind + ": " + std::to_string(count);
  return text;
}

RowCounts erase_rows(Transaction& transaction, const contract::Participant& participant, const ErasureScope& scope) {
  return RowErasure(transaction, participant, scope).run();
}

std::set<std::string> audit_erasure(Transaction& transaction, const std::string& participant, const ErasureScope& scope,
                                    const runtime::Hand& hand) {
  auto names = scope.saga_ids;
  for (const auto& id : scope.saga_ids)
    if (scope.values.is_claimed(id)) names.push_back(id + std::string(claim_suffix));
  std::set<std::string> added;
  for (const auto& row :
       query(transaction,
             "INSERT INTO quadrille.audit (who, act, consumer, message_id, why) SELECT $1, $2, $3, id, $4 FROM "
             "(SELECT unnest($5::text[]) EXCEPT SELECT message_id FROM quadrille.audit WHERE act = $2) AS s (id) "
             "RETURNING message_id",
             {hand.who, std::string(runtime::erase_action) + scope.values.reference().text(), participant, hand.why,
              array_of(names)}))
    added.insert(row[0]);
  return added;
}

std::string read_audited_saga(std::string name, PersonalValues& values) {
  if (name.ends_with(claim_suffix)) {
    name.resize(name.size() - claim_suffix.size());
    values.claim(name);
  }
  return name;
}

}  // namespace quadrille::erasure
