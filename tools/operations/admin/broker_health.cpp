#include "operations/admin/broker_health.hpp"

#include "jetstream/mismatch.hpp"
#include "jetstream/server_api.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::admin {

BrokerHealth broker_health(const jetstream::JetStreamSettings& settings) {
  const jetstream::ServerApi api(settings);
  const auto subject = "$JS.API.STREAM.INFO." + Topology{}.stream;
  const auto info =
      nlohmann::json::parse(api.request({subject, {}, ""}, std::chrono::seconds(5)).value_or(""), nullptr, false);
  if (api.refused(subject)) return {};
  if (!info.is_object() || info.value("/error/code"_json_pointer, 0) == 503)
    return {
        false,
        {"JetStream is unavailable. NATS turns it off when its disk is full: free disk space and restart nats-server. "
         "Also restart a server of version 2.9 after a reload. "
         "Otherwise check that it is enabled, that its cluster has a leader, and --nats-domain"}};
  BrokerHealth health;
  if (const auto change = jetstream::unfinished_repartitioning(info.value("/config/description"_json_pointer, "")))
    health.problems.push_back(change->problem + "; " + change->remedy);
  const auto used = info.value("/state/bytes"_json_pointer, 0LL);
  if (const auto limit = info.value("/config/max_bytes"_json_pointer, 0LL); limit > 0 && used >= limit / 10 * 9)
    health.problems.push_back("the disk space of stream EVT is full or nearly full (" + std::to_string(used) + " of " +
                              std::to_string(limit) + " bytes); raise it with `nats stream edit EVT --max-bytes`");
  return health;
}

}  // namespace quadrille::admin
