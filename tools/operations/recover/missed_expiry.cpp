#include "operations/recover/missed_expiry.hpp"

namespace quadrille::recover {
namespace {

std::string expired_before(const Database& database) {
  return query_text(*database.store, "SELECT to_char(expired_before, 'YYYY-MM-DD') FROM quadrille.identity");
}

void forget_archived_streams(const Database& subscriber, const Database& publisher) {
  const Texts stream{subscriber.participant.name, publisher.participant.aggregate};
  for (std::string after;;) {
    const auto page = query(*subscriber.store,
                            "SELECT max(key), array_agg(key) FROM (SELECT key FROM quadrille.applied WHERE consumer = "
                            "$1 AND category = $2 AND key > $3 ORDER BY key LIMIT 5000) AS page",
                            {stream[0], stream[1], after})
                          .at(0);
    after = page[0];
    if (after.empty()) return;
    const auto archived = query_text(*publisher.store,
                                     "SELECT ARRAY(SELECT k FROM unnest($2::text[]) AS k WHERE NOT EXISTS (SELECT FROM "
                                     "quadrille.events WHERE category = $1 AND key = k OFFSET 0))",
                                     {stream[1], page[1]});
    query(*subscriber.store,
          "DELETE FROM quadrille.applied WHERE consumer = $1 AND category = $2 AND key = ANY ($3::text[])",
          {stream[0], stream[1], archived});
  }
}

}  // namespace

bool has_missed_expiry(const Database& subscriber, const Database& publisher) {
  return expired_before(subscriber) < expired_before(publisher);
}

bool catch_up_with_expiry(const Deployment& deployment) {
  std::map<const Database*, std::string> days;
  for (const auto& [name, subscriber] : deployment.databases)
    for (const auto& [other, publisher] : deployment.databases) {
      if (!has_missed_expiry(subscriber, publisher)) continue;
      deployment.print_once(name + ": the database is from before the last `quadrille archive expire`");
      days[&subscriber] = std::max(days[&subscriber], expired_before(publisher));
      if (deployment.options.apply) forget_archived_streams(subscriber, publisher);
    }
  if (!deployment.options.apply) return days.empty();
  for (const auto& [subscriber, day] : days)
    query(*subscriber->store,
          "UPDATE quadrille.identity SET expired_before = $1::date, accepted_until = greatest(accepted_until, "
          "$1::date::timestamp AT TIME ZONE 'UTC')",
          {day});
  return true;
}

}  // namespace quadrille::recover
