#include "postgres/pending_rows.hpp"

#include "postgres/array_text.hpp"

#include <algorithm>
#include <array>

namespace quadrille::postgres {
namespace {

// In the order of their enums. A name of a later release is read as the first one.
constexpr std::array kind_names{"event", "item",      "aside", "follower",   "import", "notice",
                                "copy",  "rejection", "timer", "withdrawal", "command"};
constexpr std::array wait_names{"retry",    "turn", "gap",           "catch_up",      "call",      "time",
                                "provider", "saga", "newer_version", "other_version", "crash_fix", "removal"};

std::size_t index_of_name(std::span<const char* const> names, std::string_view name) {
  const auto found = std::find(names.begin(), names.end(), name);
  return found == names.end() ? 0 : found - names.begin();
}

constexpr const char* select_pending = R"(
  SELECT consumer, message_id, CASE left_type WHEN '' THEN category ELSE left_category END,
    CASE left_type WHEN '' THEN key ELSE left_key END, CASE left_type WHEN '' THEN version ELSE left_version END,
    state, reason, attempts, (extract(epoch FROM due_at) * 1000000)::bigint, reason_class, step, stuck,
    (extract(epoch FROM first_failed_at) * 1000000)::bigint, sequence, left_type,
    kind, saga_id, aggregate, fan_out, item_number, waits_for, awaited, needs_settlement,
    (extract(epoch FROM moved_to) * 1000000)::bigint, subject, headers, )";

// With IfStored::replace, a duplicate of a stuck message that the inbox has forgotten must not take its place.
constexpr Statement put_pending{"store pending messages", R"(
  INSERT INTO quadrille.waiting AS w (consumer, due_at, first_failed_at,
    message_id, category, key, version, left_category, left_key, left_version, left_type, state, reason, attempts,
    reason_class, step, stuck, sequence, subject, headers, payload,
    kind, saga_id, aggregate, fan_out, item_number, waits_for, awaited, needs_settlement)
  SELECT $1, to_timestamp(due / 1000000.0), to_timestamp(failed / 1000000.0),
    message_id, category, key, version, left_category, left_key, left_version, left_type, state, reason, attempts,
    reason_class, step, stuck, sequence, subject, headers, payload,
    kind, saga_id, aggregate, fan_out, item_number, waits_for, awaited, needs_settlement
  FROM unnest($2::bigint[], $3::bigint[], $4::text[], $5::text[], $6::text[], $7::bigint[], $8::text[], $9::text[],
    $10::bigint[], $11::text[], $12::smallint[], $13::text[], $14::integer[], $15::smallint[], $16::text[],
    $17::boolean[], $18::bigint[], $19::bytea[], $20::bytea[], $21::bytea[], $22::text[], $23::text[], $24::text[],
    $25::text[], $26::bigint[], $27::text[], $28::text[], $29::boolean[]) AS given (due, failed,
    message_id, category, key, version, left_category, left_key, left_version, left_type, state, reason, attempts,
    reason_class, step, stuck, sequence, subject, headers, payload,
    kind, saga_id, aggregate, fan_out, item_number, waits_for, awaited, needs_settlement)
  ON CONFLICT (consumer, message_id) DO UPDATE SET state = excluded.state,
    reason = excluded.reason, attempts = excluded.attempts, due_at = excluded.due_at, step = excluded.step,
    reason_class = excluded.reason_class, stuck = excluded.stuck, first_failed_at = excluded.first_failed_at,
    headers = excluded.headers, payload = excluded.payload, saga_id = excluded.saga_id, aggregate = excluded.aggregate,
    waits_for = excluded.waits_for, awaited = excluded.awaited, needs_settlement = excluded.needs_settlement
  WHERE $30::boolean AND (excluded.stuck OR NOT w.stuck))"};

/// Names and values one after the other, each ended by NUL, which no header can hold.
std::string headers_to_bytes(const std::map<std::string, std::string>& headers) {
  std::string bytes;
  for (const auto& [name, value] : headers) bytes.append(name).append(1, '\0').append(value).append(1, '\0');
  return bytes;
}

std::map<std::string, std::string> headers_from_bytes(const std::string& bytes) {
  std::map<std::string, std::string> headers;
  for (std::size_t begin = 0; begin < bytes.size();) {
    const auto name_end = bytes.find('\0', begin);
    const auto value_end = bytes.find('\0', name_end + 1);
    headers[bytes.substr(begin, name_end - begin)] = bytes.substr(name_end + 1, value_end - name_end - 1);
    begin = value_end + 1;
  }
  return headers;
}

WaitingMessage pending_in(const Rows& rows, std::size_t row) {
  return {.message_id = rows.text(row, 1),
          .stream = {rows.text(row, 2), rows.text(row, 3)},
          .version = rows.count(row, 4),
          .state = static_cast<Waiting>(rows.number(row, 5)),
          .reason = rows.text(row, 6),
          .attempts = static_cast<std::uint32_t>(rows.count(row, 7)),
          .due_at = rows.time(row, 8),
          .reason_class = static_cast<ReasonClass>(rows.number(row, 9)),
          .step = rows.text(row, 10),
          .stuck = rows.truth(row, 11),
          .first_failed_at = rows.time(row, 12),
          .sequence = rows.count(row, 13),
          .left_type = rows.text(row, 14),
          .message = {from_bytea(rows.view(row, 24)), headers_from_bytes(from_bytea(rows.view(row, 25))),
                      from_bytea(rows.view(row, 26))},
          .kind = to_kind(rows.view(row, 15)),
          .saga_id = rows.text(row, 16),
          .aggregate = rows.text(row, 17),
          .item = {rows.text(row, 18), static_cast<std::uint32_t>(rows.count(row, 19))},
          .waits_for = static_cast<WaitsFor>(index_of_name(wait_names, rows.view(row, 20))),
          .awaited = rows.text(row, 21),
          .needs_settlement = rows.truth(row, 22),
          .moved_to = rows.is_null(row, 23) ? std::nullopt : std::optional(rows.time(row, 23))};
}

std::string with_pending_columns(const std::string& query, PendingQuery::Payloads payloads) {
  const std::string select = select_pending;
  if (payloads == PendingQuery::Payloads::none) return select + "''::bytea FROM (" + query + ") AS found";
  if (payloads == PendingQuery::Payloads::all) return select + "payload FROM (" + query + ") AS found";
  return select + "payload FROM (SELECT *, sum(octet_length(payload)) OVER (ROWS UNBOUNDED PRECEDING) AS bytes FROM (" +
         query + ") AS found) AS counted WHERE bytes - octet_length(payload) < 2000000";
}

}  // namespace

std::string stored_name(PendingKind kind) { return kind_names.at(static_cast<std::size_t>(kind)); }
std::string stored_name(WaitsFor waits_for) { return wait_names.at(static_cast<std::size_t>(waits_for)); }
PendingKind to_kind(std::string_view name) { return static_cast<PendingKind>(index_of_name(kind_names, name)); }

PendingQuery::PendingQuery(const char* name, const char* query, Payloads payloads, Statement::Effect effect)
    : text_(with_pending_columns(query, payloads)), statement_{name, text_.c_str(), effect} {}

std::vector<WaitingMessage> to_pending(const Rows& rows) {
  std::vector<WaitingMessage> messages;
  messages.reserve(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i) messages.push_back(pending_in(rows, i));
  return messages;
}

std::map<PendingName, std::optional<WaitingMessage>> to_pending(const Rows& rows, std::span<const PendingName> names) {
  std::map<PendingName, std::optional<WaitingMessage>> found;
  for (const auto& name : names) found.try_emplace(name);
  for (std::size_t i = 0; i < rows.size(); ++i) found[{rows.text(i, 0), rows.text(i, 1)}] = pending_in(rows, i);
  return found;
}

void store_pending(Session& session, std::string_view consumer, std::span<const WaitingMessage> messages,
                   IfStored if_stored) {
  std::array<ArrayText, 28> columns;
  for (const auto& message : messages) {
    std::size_t next = 0;
    const auto add = [&](const auto&... values) { (columns.at(next++).add(values), ...); };
    const auto number = [](auto value) { return static_cast<std::int64_t>(value); };
    const auto& [category, key] = message.stream;
    add(message.due_at.time_since_epoch().count(), message.first_failed_at.time_since_epoch().count(),
        message.message_id);
    if (message.left_type.empty())
      add(category, key, number(message.version), "", "", number(0));
    else
      add("", "", number(0), category, key, number(message.version));
    add(message.left_type, number(message.state), message.reason, number(message.attempts));
    add(number(message.reason_class), message.step, number(message.stuck), number(message.sequence));
    columns.at(next++).add_bytes(message.message.subject);
    columns.at(next++).add_bytes(headers_to_bytes(message.message.headers));
    columns.at(next++).add_bytes(message.message.payload);
    add(stored_name(message.kind), message.saga_id, message.aggregate, message.item.fan_out,
        number(message.item.number));
    add(stored_name(message.waits_for), message.awaited, number(message.needs_settlement));
  }
  ParameterList parameters{std::string(consumer)};
  append_to(parameters, columns);
  parameters.emplace_back(if_stored == IfStored::replace ? "true" : "false");
  session.later(put_pending, std::move(parameters));
}

}  // namespace quadrille::postgres
