#include "runtime/inbox/beginning.hpp"

#include "contract/topology.hpp"
#include "core/republished.hpp"
#include "core/subject.hpp"
#include "core/time_text.hpp"
#include "quadrille/error.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace quadrille::runtime {
namespace {

/// A server that was started again may say a little differently when a consumer was made: it has written it down a
/// moment later.
bool same_begin(const std::string& first, const std::string& other) {
  if (first == other) return true;
  const auto one = from_rfc3339(first);
  const auto two = from_rfc3339(other);
  return one && two && std::chrono::abs(*one - *two) < std::chrono::seconds(1);
}

/// Empty for a consumer without a record.
std::map<std::string, std::string> recorded_beginnings(Store& store, std::span<const std::string> consumers) {
  std::map<std::string, std::string> unknown;
  for (const auto& name : consumers) unknown[name] = "";
  return store.begin()->deployments().note_durables(unknown);  // not committed: nothing is noted
}

/// Returns the beginnings that the broker reports, which may not be all. An earlier record stays.
std::map<std::string, std::string> record_beginnings(Store& store, Broker& broker,
                                                     std::span<const std::string> consumers) {
  std::map<std::string, std::string> made;
  for (const auto& progress : broker.progress(consumers)) made[progress.name] = progress.since;
  if (made.empty()) return made;
  const auto transaction = store.begin();
  static_cast<void>(transaction->deployments().note_durables(made));
  transaction->commit();
  return made;
}

}  // namespace

Topology deployed_topology(const Part& part, Store& store, Broker& broker) {
  // A deployment that has lost its stream is not a new one.
  const auto last = store.begin()->deployments().last_layout();
  const auto otherwise = last.empty() || last == initial_layout.text() ? initial_layout : Layout{};
  return contract::topology_of(part.declared(), broker.layout_or(otherwise),
                               std::bind_front(&Broker::filter_of, &broker));
}

void begin_where_it_did(Store& store, Topology& topology) {
  std::vector<std::string> names;
  names.reserve(topology.consumers.size());
  for (const auto& consumer : topology.consumers) names.push_back(consumer.name);
  const auto since = recorded_beginnings(store, names);
  for (auto& consumer : topology.consumers) consumer.since = since.at(consumer.name);
}

void subscribe_durably(Store& store, Broker& broker, Topology topology) {
  constexpr int most_inquiries = 20;
  for (int inquiries = 0; inquiries < most_inquiries; ++inquiries) {
    begin_where_it_did(store, topology);
    broker.ensure(topology);
    std::vector<std::string> unrecorded;
    for (const auto& consumer : topology.consumers)
      if (!consumer.from_beginning && consumer.since.empty()) unrecorded.push_back(consumer.name);
    if (unrecorded.empty() || record_beginnings(store, broker, unrecorded).size() == unrecorded.size()) return;
  }
  throw Error(Disposition::retry, "NATS does not report the consumers of stream " + topology.stream);
}

void Beginning::note() {
  if (noted_ || part_.declared().from_beginning || !broker_.connected()) return;
  std::vector<std::string> names;
  for (const auto& context : part_.declared().hears)
    for (std::uint32_t lane = 0; lane < partitions_; ++lane)
      names.push_back(consumer_name(part_.name(), context, lane));
  const auto made = record_beginnings(store_, broker_, names);
  since_ = recorded_beginnings(store_, names);
  for (const auto& [name, first] : since_)
    if (const auto time = made.find(name); time != made.end() && !same_begin(first, time->second))
      log_.warn("consumer " + name + " begins at " + time->second + ", and this participant began at " + first +
                ": events published in between are not consumed, and streams that begin with a gap there are parked");
  noted_ = true;
}

bool Beginning::predates(const Delivery& delivery) const {
  const auto since = since_.find(delivery.consumer);
  return since != since_.end() && republished_from_before(delivery.message, since->second);
}

Beginning::Answer Beginning::ask(const WaitingMessage& message) {
  if (!broker_.connected()) return Answer::not_yet;
  const auto durable = consumer_of(message.message);
  const auto found = broker_.progress(std::span(&durable, 1));
  if (found.empty()) return Answer::not_yet;
  const auto& progress = found.front();
  // Acknowledged is what was committed. Where the place is not known, or old servers do not move their floor past what
  // was delivered twice, it also tells when nothing is in anybody's hands. A stream that was made again has other
  // sequences, and then it tells when the consumer has nothing left.
  const bool taken =
      (message.sequence != 0 && progress.ack_floor >= message.sequence) ||
      (progress.unacknowledged == 0 && (progress.delivered >= message.sequence || progress.pending == 0));
  if (!taken && progress.unacknowledged > 0) return Answer::not_yet;
  if (!part_.declared().from_beginning && made_anew(progress)) return Answer::not_told;
  return taken ? Answer::here : Answer::not_yet;
}

bool Beginning::made_anew(const ConsumerProgress& progress) {
  const auto transaction = store_.begin();
  const auto first = transaction->deployments().note_durables({{progress.name, progress.since}});
  transaction->commit();
  return !same_begin(first.at(progress.name), progress.since);
}

}  // namespace quadrille::runtime
