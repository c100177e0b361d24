#include "tracker/store/trend.hpp"

#include "core/time_text.hpp"

#include <string>
#include <vector>

namespace quadrille::tracker {
namespace {

// The list of all states lets the index on (state, started) find the range.
constexpr postgres::Statement count_by_interval{"count sagas over time", R"(
  SELECT series, (at - $1::bigint) / $2::bigint, count(*) FROM (
    SELECT 'started' AS series, started AS at FROM saga WHERE state IN (1, 2, 3, 4, 5) AND started >= $1::bigint
    UNION ALL
    SELECT CASE state WHEN 3 THEN 'completed' ELSE 'cancelled' END, ended FROM saga
    WHERE state IN (3, 4) AND ended >= $1::bigint
    UNION ALL
    SELECT 'stuck', (extract(epoch FROM (summary::json #>> '{stuck,0,since}')::timestamptz) * 1000000)::bigint
    FROM saga WHERE state = 5
  ) AS moments WHERE at >= $1::bigint GROUP BY 1, 2)"};

}  // namespace

nlohmann::ordered_json trend(postgres::Pool& pool, TimePoint now, std::chrono::minutes range) {
  constexpr std::int64_t intervals = 60;
  const auto step = std::chrono::microseconds(range) / intervals;
  const TimePoint from((now.time_since_epoch() / step + 1 - intervals) * step);
  nlohmann::ordered_json result{{"from", to_rfc3339(from)}, {"step_seconds", step / std::chrono::seconds(1)}};
  for (const auto* series : {"started", "completed", "cancelled", "stuck"})
    result[series] = std::vector<std::int64_t>(intervals);
  const auto rows = postgres::Session(pool).run(
      count_by_interval, {std::to_string(from.time_since_epoch().count()), std::to_string(step.count())});
  for (std::size_t i = 0; i < rows.size(); ++i) {
    // A participant's clock may be ahead of the tracker's.
    auto& count = result[rows.text(i, 0)][static_cast<std::size_t>(std::min(rows.number(i, 1), intervals - 1))];
    count = count.get<std::int64_t>() + rows.number(i, 2);
  }
  return result;
}

}  // namespace quadrille::tracker
