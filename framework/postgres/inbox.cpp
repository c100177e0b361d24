#include "postgres/inbox.hpp"

#include "core/time_text.hpp"
#include "postgres/array_text.hpp"
#include "postgres/batch_start.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

namespace quadrille::postgres {
namespace {

// Sorted, so that two instances with the same messages wait for each other instead of deadlocking.
constexpr Statement claim_messages{
    "claim messages",
    "INSERT INTO quadrille.inbox AS i (consumer, message_id, day) "
    "SELECT $1, g.message_id, g.day FROM unnest($2::text[], $3::text[]::date[]) AS g (message_id, day) ORDER BY 2, 3 "
    "ON CONFLICT DO NOTHING RETURNING i.message_id"};

constexpr Statement claim_new_messages{
    "claim messages at commit",
    "INSERT INTO quadrille.inbox (consumer, message_id, day) SELECT $1, unnest($2::text[]), unnest($3::text[]::date[])",
    Statement::Effect::joins};

constexpr Statement find_claimed{
    "find claimed messages",
    "SELECT m.message_id FROM unnest($2::text[]) AS m (message_id) WHERE EXISTS (SELECT FROM quadrille.inbox i WHERE "
    "i.consumer = $1 AND i.message_id = m.message_id OFFSET 0)"};

}  // namespace

Command ask_claims(std::string_view consumer, std::span<const Inbox::Key> keys) {
  BinaryArray ids;
  BinaryArray days;
  std::map<std::chrono::sys_days, std::string> texts;
  for (const auto& key : keys) {
    ids.add(key.message_id);
    auto& day = texts[std::chrono::floor<std::chrono::days>(key.recorded_at)];
    if (day.empty()) day = to_rfc3339(key.recorded_at).substr(0, 10);
    days.add(day);
  }
  return {.statement = &claim_messages, .parameters = {std::string(consumer), ids, days}};
}

std::vector<bool> read_claims(const Rows& rows, std::span<const Inbox::Key> keys) {
  std::vector<bool> claimed(keys.size(), false);
  std::set<std::string> ours;
  for (std::size_t i = 0; i < rows.size(); ++i) ours.insert(rows.text(i, 0));
  for (std::size_t i = 0; i < keys.size(); ++i)
    claimed[i] = ours.erase(keys[i].message_id) > 0;  // the first of equal ones
  return claimed;
}

std::vector<bool> PostgresInbox::claim(std::string_view consumer, std::span<const Key> keys) {
  if (keys.empty()) return {};
  return read_claims(session_.run(ask_claims(consumer, keys)), keys);
}

std::set<std::string> PostgresInbox::claimed(std::string_view consumer, std::span<const std::string> message_ids) {
  const auto rows = session_.run(find_claimed, {std::string(consumer), array_of(message_ids)});
  std::set<std::string> found;
  for (std::size_t i = 0; i < rows.size(); ++i) found.insert(rows.text(i, 0));
  return found;
}

void PostgresInbox::claim_last(std::string_view consumer, std::span<const Key> keys) {
  // The claim of an event that retention has expired inserts nothing, and raises no error.
  const auto may_be_expired = [limit = std::chrono::system_clock::now() - std::chrono::days(5)](const Key& key) {
    return key.recorded_at < limit;
  };
  if (std::ranges::any_of(keys, may_be_expired)) {
    if (std::ranges::count(claim(consumer, keys), false) > 0) throw Contention("a message has been handled before");
    return;
  }
  if (!keys.empty()) session_.later(claim_new_messages, ask_claims(consumer, keys).parameters);
}

}  // namespace quadrille::postgres
