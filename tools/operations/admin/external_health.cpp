#include "core/time_text.hpp"
#include "operations/admin/survey.hpp"
#include "support/deployment/durables.hpp"

#include <set>

namespace quadrille::admin {

Health external_health(const jetstream::JetStreamSettings& settings, const Member& member) {
  const jetstream::ServerApi api(settings);
  const auto layout = deploy::layout_of(api);
  std::set<std::string> durables(member.declared_consumers.begin(), member.declared_consumers.end());
  for (const auto& consumer : member.consumers)
    durables.insert(layout.stream_of_consumer(consumer.name) + "." + consumer.name);
  Health health;
  health.participant = member.participant;
  health.is_external = true;
  // A busy client has no open pull request while it handles a batch.
  const auto lately = SystemClock().now() - std::chrono::minutes(1);
  for (const auto& durable : durables) {
    const auto reply = api.request({"$JS.API.CONSUMER.INFO." + durable, {}, ""}, std::chrono::seconds(5));
    const auto info = nlohmann::json::parse(reply.value_or(""), nullptr, false);
    if (!info.contains("config")) continue;
    auto& consumer = health.consumers.emplace_back();
    consumer.name = info.value("name", "");
    health.pending += consumer.pending = info.value("num_pending", 0ULL);
    health.unacknowledged += consumer.unacknowledged = info.value("num_ack_pending", 0ULL);
    consumer.redelivered = info.value("num_redelivered", 0ULL);
    health.is_reading |= info.value("num_waiting", 0) > 0 || info.value("push_bound", false) ||
                         from_rfc3339(info.value("/delivered/last_active"_json_pointer, "")) > lately;
  }
  return health;
}

}  // namespace quadrille::admin
