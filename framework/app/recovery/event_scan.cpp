#include "app/recovery/event_scan.hpp"

#include "app/recovery/query.hpp"
#include "core/republished.hpp"

#include <cstdlib>
#include <thread>

namespace quadrille::recovery {
namespace {

constexpr std::size_t scan_batch = 500;

}  // namespace

EventScan::EventScan(Store& store, bool published_only)
    : store_(store), last_(query_number(store, "SELECT max(position) FROM quadrille.events")) {
  if (!published_only) return;
  for (const auto& row : query(store, "SELECT position FROM quadrille.outbox"))
    unpublished_.insert(std::stoull(row[0]));
}

std::uint64_t EventScan::skip_older(std::uint64_t after, TimePoint time) const {
  // Times grow with positions only roughly, hence the margin.
  for (auto end = last_; after + scan_batch < end;) {
    const auto middle = after + (end - after) / 2;
    const auto recorded = query_time(
        store_, "SELECT recorded_at FROM quadrille.events WHERE position >= $1::bigint ORDER BY position LIMIT 1",
        {std::to_string(middle)});
    (recorded + std::chrono::days(1) < time ? after : end) = middle;
  }
  return after;
}

void EventScan::read(std::uint64_t after, TimePoint since, const std::function<void(std::vector<Event>&)>& take) const {
  after = skip_older(after, since);
  for (int waits = 0; after < last_;) {
    auto page = store_.begin()->events().read_all({.position = after}, scan_batch);
    if (page.empty()) {
      if (++waits > 20)
        throw Error(Disposition::retry, "newer events cannot be read until an open database transaction ends");
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
      continue;
    }
    std::vector<Event> events;
    for (auto& [place, event] : page) {
      after = place.position;
      if (after <= last_ && event.recorded_at >= since && !unpublished_.contains(after))
        events.push_back(std::move(event));
    }
    take(events);
  }
}

std::string stream_for(const Layout& layout, const std::string& key) {
  return layout.stream_of(lane_of(key, layout.partitions));
}

TimePoint retention_start(Store& store, std::chrono::seconds max_age) {
  return max_age.count() == 0 ? TimePoint{} : store.now() - max_age * 99 / 100;
}

std::uint64_t replaced_by(const Message& message) {
  const auto header = message.headers.find(republished_header);
  return header == message.headers.end() ? 0 : std::strtoull(header->second.c_str(), nullptr, 10);
}

void republish(Broker& broker, const Layout& layout, const std::vector<Event>& events,
               const std::map<std::string, std::uint64_t>& replaced) {
  // The broker may store the messages of one call in any order, so a call has one event per aggregate.
  std::map<StreamName, std::size_t> depth;
  std::map<std::size_t, std::vector<Message>> waves;
  for (const auto& event : events) {
    auto& message = waves[depth[event.stream]++].emplace_back(to_message(event));
    message.subject = layout.route(message.subject, event.stream.key);
    message.headers[republished_header] = replaced.contains(event.id) ? std::to_string(replaced.at(event.id)) : "true";
    if (wire_bytes(message) > broker.max_message_bytes()) message.headers.erase(republished_header);
  }
  for (const auto& [number, messages] : waves) {
    const auto results = broker.publish(messages);
    for (std::size_t i = 0; i < results.size(); ++i)
      if (results[i] != Published::stored)
        throw Error(Disposition::retry, "NATS did not store " + messages[i].subject +
                                            "; check the permissions, the stream's limits and the server's log");
  }
}

}  // namespace quadrille::recovery
