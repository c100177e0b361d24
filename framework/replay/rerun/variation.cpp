#include "replay/rerun/variation.hpp"

#include "core/timestamp.hpp"
#include "runtime/steps/waits.hpp"

#include <algorithm>

namespace quadrille::rerun {

testing::World::Settings variation_settings(const Plan& plan, const casefile::v1::Variation& variation) {
  testing::World::Settings settings{.batch = 1, .beginning = plan.end, .relays = false};
  settings.retry.gap_wait = 2 * horizon;  // a delay shows what the steps make of it, and parks nothing
  for (const auto& item : plan.items)
    if (item.run) settings.beginning = std::min(settings.beginning, item.at);
  for (const auto& hearing : variation.hears())
    if (hearing.has_at()) settings.beginning = std::min(settings.beginning, to_time(hearing.at()));
  return settings;
}

void correlate(const runtime::Part& part, const runtime::PlannedStep& step, Transaction& transaction,
               const std::string& key, google::protobuf::Message& command) {
  if (step.correlation.empty() || runtime::waiting_aggregate(step, transaction, part.key_of(command))) return;
  const auto stream = part.stream_of(key);
  auto histories = transaction.events().load(std::span(&stream, 1));
  for (const auto& event : histories[stream])
    for (const auto& message : part.read(event.type, event.payload))
      if (std::ranges::count(step.declared->continues, message->GetTypeName()) > 0)
        part.set_key(command, runtime::string_field(*message, step.correlation));
}

}  // namespace quadrille::rerun
