#include "operations/recover/stream_comparison.hpp"

#include "app/recovery/delivery_audit.hpp"
#include "core/envelope.hpp"
#include "core/time_text.hpp"
#include "jetstream/consumer_begin.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::recover {

StreamComparison::StreamComparison(const Deployment& deployment) : deployment_(deployment) {
  // The stores come first, so every event that counts as published is in the streams when they are read.
  for (const auto& [name, database] : deployment.databases) {
    published_[name] = recovery::published_position(*database.store);
    scans_.try_emplace(name, *database.store, true);
  }
}

std::size_t StreamComparison::run() {
  for (const auto& name : deployment_.streams()) read_stream(name);
  for (const auto& [name, database] : deployment_.databases) compare_store(database);
  for (const auto& [name, database] : deployment_.databases) {
    const auto parked = recovery::count_parked_gaps(*database.store);
    if (parked == 0) continue;
    differences_ += parked;
    deployment_.print_once(name + ": " + std::to_string(parked) + " messages are parked for a missing version");
    if (!deployment_.options.apply) continue;
    recovery::retry_parked_gaps(*database.store, "quadrille recover");
    deployment_.print_once(name + ": retried the parked messages");
  }
  if (uncopied_ > 0) deployment_.print_once("stream EVT has not copied " + std::to_string(uncopied_) + " events");
  return differences_ + uncopied_;
}

void StreamComparison::read_stream(const std::string& name) {
  const auto stream = deployment_.admin.stream(deployment_.topology, name);
  const auto max_age = stream ? stream->max_age : deployment_.topology.max_age;
  if (max_age.count() > 0) max_age_ = std::min(max_age_, max_age);
  if (!stream) return;
  const auto consumers = deployment_.admin.consumers(deployment_.topology, name);
  std::vector<recovery::DeliveryAudit> audits;
  for (const auto& [participant, database] : deployment_.databases) {
    std::vector<jetstream::ConsumerState> own;
    for (auto consumer : consumers) {
      if (!consumer.spec.name.starts_with(participant + "-")) continue;
      // It may have been recreated. A recorded sequence is one of EVT, and means nothing in a shard.
      if (!consumer.spec.since.empty() &&
          (name == deployment_.topology.stream || !jetstream::names_a_message(consumer.spec.since)))
        consumer.progress.since = consumer.spec.since;
      own.push_back(std::move(consumer));
    }
    audits.emplace_back(*database.store, participant, own);
    checkpoints_[participant][name] = {.last_sequence = stream->last,
                                       .last_time = stream->last_time,
                                       .published = published_[participant],
                                       .consumed = recovery::consumed_sequence(*stream, own)};
  }
  auto& hashes = id_hashes_[name];
  deployment_.read_stream(name, [&](std::span<const Delivery> batch) {
    for (const auto& delivery : batch)
      hashes.insert(std::hash<std::string>()(decoded_header(delivery.message, "ce-id")));
    for (auto& audit : audits) audit.add(batch);
  });
  for (const auto& audit : audits)
    for (const auto& [consumer, messages, first] : audit.skipped()) {
      differences_ += messages;
      deployment_.print_once("consumer " + consumer.spec.name + " is ahead of its database by " +
                             std::to_string(messages) + " messages, from sequence " + std::to_string(first));
      if (!deployment_.options.apply) continue;
      deployment_.admin.rewind(*stream, consumer, first);
      deployment_.print_once("consumer " + consumer.spec.name + " was rewound and will deliver them again");
    }
}

std::set<std::string> StreamComparison::unhandled(const std::vector<Event>& events) const {
  std::set<std::string> found;
  if (events.empty()) return found;
  std::map<std::string, std::optional<TimePoint>> starts;
  for (const auto& consumer : deployment_.topology.consumers) starts[consumer.name] = from_rfc3339(consumer.since);
  for (const auto& [name, database] : deployment_.databases) {
    const auto first_run = query_time(*database.store, "SELECT coalesce(min(since), now()) FROM quadrille.versions");
    const auto horizon = recovery::inbox_horizon(*database.store);
    Texts ids;
    for (const auto& event : events)
      if (const auto start = starts.find(deployment_.topology.consumer_of(name, event.subject));
          start != starts.end() && event.recorded_at >= std::max(horizon, start->second.value_or(first_run)))
        ids.push_back(event.id);
    const auto claimed = database.store->begin()->inbox().claimed(name, ids);
    for (const auto& id : ids)
      if (!claimed.contains(id)) found.insert(id);
  }
  return found;
}

void StreamComparison::compare_store(const Database& database) {
  const auto& name = database.participant.name;
  const auto& topology = deployment_.topology;
  const auto retained =
      max_age_ == std::chrono::seconds::max() ? TimePoint{} : recovery::retention_start(*database.store, max_age_);
  const auto has = [this](const std::string& stream, const Event& event) {
    return id_hashes_[stream].contains(std::hash<std::string>()(event.id));
  };
  std::size_t missing = 0;
  std::string first;
  {
    terminal::Progress progress("events of " + name);
    std::uint64_t read = 0;
    scans_.at(name).read(
        0, std::min(retained, recovery::inbox_horizon(*database.store)), [&](std::vector<Event>& events) {
          deployment_.pace(events.size());
          progress.at(read += events.size());
          std::erase_if(events, [&](const Event& event) {
            const bool present = has(recovery::stream_for(topology.layout, event.stream.key), event);
            if (present && event.recorded_at >= retained && !has(topology.stream, event)) ++uncopied_;
            return present;
          });
          // An event that has expired, or is left only in the copy, matters if a subscriber still waits for it.
          const auto awaited = unhandled(events);
          std::erase_if(events, [&](const Event& event) {
            return (event.recorded_at < retained || has(topology.stream, event)) && !awaited.contains(event.id);
          });
          if (missing == 0 && !events.empty())
            first = events.front().id + " of " + to_rfc3339(events.front().recorded_at);
          missing += events.size();
          if (deployment_.options.apply) recovery::republish(*deployment_.broker, topology.layout, events);
        });
  }
  differences_ += missing;
  if (missing == 0) return;
  deployment_.print_once(name + ": " + std::to_string(missing) + " events are missing from the stream, first " + first);
  if (deployment_.options.apply) deployment_.print_once(name + ": republished " + std::to_string(missing) + " events");
}

void StreamComparison::confirm() const {
  for (const auto& [name, by_stream] : checkpoints_) {
    auto& store = *deployment_.databases.at(name).store;
    for (const auto& [stream, checkpoint] : by_stream)
      recovery::save_checkpoint(store, stream, deployment_.topology.layout, checkpoint);
    query(store, "UPDATE quadrille.identity SET stream_alarm = ''");
  }
}

}  // namespace quadrille::recover
