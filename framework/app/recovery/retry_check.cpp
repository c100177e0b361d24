#include "app/recovery/retry_check.hpp"

#include "app/recovery/query.hpp"
#include "postgres/stored_states.hpp"
#include "runtime/control/health_monitor.hpp"
#include "runtime/steps/supervision.hpp"

namespace quadrille::recovery {

std::string failing_steps(Store& store) {
  std::string causes;
  const auto add = [&](const std::string& cause) { causes += (causes.empty() ? "" : "; ") + cause; };
  // Personal data was masked before the reason was stored. Stuck messages have their own report and alert.
  // A step that waits for another step, or for the time that it has named, is not failing.
  for (const auto& row : query(
           store,
           "SELECT step, count(*), min(reason) FROM (SELECT step, reason FROM quadrille.waiting WHERE state "
           "= " STATE_RETRY " AND "
           "attempts > 0 AND NOT stuck AND waits_for NOT IN ('call', 'time', 'catch_up') AND first_failed_at < now() - "
           "make_interval(secs => $1::integer) "
           "LIMIT 10000) AS w GROUP BY step ORDER BY 2 DESC, step LIMIT 3",
           {std::to_string(runtime::StallDetector::patience().count())}))
    add((row[0].empty() ? "a step" : "step " + row[0]) + " keeps failing (" + row[1] +
        " retrying): " + runtime::shown_error(row[2]));
  return causes;
}

}  // namespace quadrille::recovery
