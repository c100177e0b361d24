#include "operations/recover/stream_erasure.hpp"

#include "app/recovery/event_scan.hpp"
#include "core/envelope.hpp"
#include "core/subject.hpp"
#include "jetstream/consumer_begin.hpp"
#include "jetstream/server_api.hpp"
#include "operations/recover/catch_up.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

namespace quadrille::recover {
namespace {

constexpr std::size_t batch_size = 500;

/// The subjects of all event types of one kind of aggregate in one partition. They move together, because a consumer
/// that starts later parks an event whose predecessor is far behind it.
std::string family_of(const Delivery& delivery) {
  const auto& subject = delivery.message.subject;
  return subject.substr(0, subject.rfind('.')) + ".*";
}

/// A step with an outside call starts before its message is claimed, so the applied versions move too.
void mark_handled(const Database& database, const std::vector<Event>& events) {
  const auto& name = database.participant.name;
  std::vector<Inbox::Key> keys;
  keys.reserve(events.size());
  for (const auto& event : events) keys.push_back({event.id, event.recorded_at});
  const auto transaction = database.store->begin();
  const auto is_new = transaction->inbox().claim(name, keys);
  std::map<StreamName, std::uint64_t> versions;
  for (std::size_t i = 0; i < events.size(); ++i)
    if (is_new[i]) versions[events[i].stream] = std::max(versions[events[i].stream], events[i].version);
  transaction->versions().set_applied(name, versions);
  transaction->commit();
}

class StreamErasure {
 public:
  StreamErasure(const Deployment& deployment, const erasure::Decisions& decisions)
      : deployment_(deployment), decisions_(decisions) {}

  /// Returns the number of events with values.
  std::size_t find_cuts(const std::function<void(const Event&)>& take = {}) {
    cuts_.clear();
    std::set<std::string> ids;
    for (const auto& stream : deployment_.streams()) {
      std::map<std::string, std::uint64_t> ends;
      std::set<std::string> affected;
      deployment_.read_events(stream, [&](const Delivery& delivery, Event& event) {
        ends[family_of(delivery)] = delivery.sequence;
        if (!decisions_.erased(event)) return;
        if (take) take(event);
        ids.insert(event.id);
        affected.insert(family_of(delivery));
      });
      for (const auto& family : affected) cuts_[stream][family] = ends.at(family);
    }
    return ids.size();
  }

  /// A consumer that was deployed with --from-message cannot tell that a copy is from before its start. Its participant
  /// therefore gets these events as handled.
  void mark_skipped() const {
    for (const auto& cut : cuts_) {
      const auto& stream = cut.first;
      const auto starts = starts_by_message(stream);
      if (starts.empty()) continue;
      std::map<std::string, std::vector<Event>> skipped;  // by participant
      deployment_.read_events(stream, [&](const Delivery& delivery, const Event& event) {
        if (!is_cut(stream, delivery)) return;
        for (const auto& [name, database] : deployment_.databases) {
          const auto start = starts.find(deployment_.topology.consumer_of(name, delivery.message.subject));
          if (start == starts.end() || !jetstream::precedes(delivery, start->second)) continue;
          skipped[name].push_back(event);
          if (skipped[name].size() == batch_size) mark_handled(database, std::exchange(skipped[name], {}));
        }
      });
      for (const auto& [name, events] : skipped) mark_handled(deployment_.databases.at(name), events);
    }
  }

  /// Publishes what has no copy beyond the cuts yet. Returns false if nothing was missing.
  bool copy() {
    std::unordered_set<std::size_t> published;
    for (const auto& [stream, subjects] : cuts_) {
      const auto ids = count_ids(stream);
      // Otherwise repeated erasures would keep events in the stream for ever.
      const auto state = deployment_.admin.stream(deployment_.topology, stream);
      const auto expired = recovery::retention_start(*deployment_.databases.begin()->second.store,
                                                     state ? state->max_age : std::chrono::seconds(0));
      std::vector<Event> batch;
      std::map<std::string, std::uint64_t> replaced;  // `quadrille rebuild` tells by these that no history is lost
      const auto publish = [&] {
        recovery::republish(*deployment_.broker, deployment_.topology.layout, std::exchange(batch, {}),
                            std::exchange(replaced, {}));
      };
      deployment_.read_events(stream, [&](const Delivery& delivery, Event& event) {
        const auto id = hash_(event.id);
        if (!is_cut(stream, delivery) || ids.surviving.contains(id) || (!erase(event) && event.recorded_at < expired))
          return;
        if (published.empty())
          for (const auto& name : deployment_.streams())
            deployment_.admin.forget_message_ids(deployment_.topology, name);
        if (!published.insert(id).second) return;
        replaced[event.id] = recovery::replaced_by(delivery.message) + (ids.cut.contains(id) ? ids.cut.at(id) : 0);
        batch.push_back(std::move(event));
        if (batch.size() == batch_size) publish();
      });
      publish();
    }
    return !published.empty();
  }

  void purge() const {
    // nats-server 2.9.10 moves a lagging consumer past the messages of other subjects when one subject is purged.
    await_delivery(deployment_);
    const jetstream::ServerApi api(deployment_.options.nats);
    for (const auto& [stream, subjects] : cuts_) {
      await_checkpoints(stream,
                        std::ranges::max_element(subjects, {}, [](const auto& cut) { return cut.second; })->second);
      for (const auto& [subject, last] : subjects) {
        const nlohmann::json request{{"filter", subject}, {"seq", last + 1}};
        const auto answer =
            api.request({"$JS.API.STREAM.PURGE." + stream, {}, request.dump()}, std::chrono::minutes(5));
        if (!answer || nlohmann::json::parse(*answer).contains("error"))
          throw Error(Disposition::stop, "cannot purge " + subject + " in stream " + stream + ": " +
                                             answer.value_or("no response; log in as the owner of the streams"));
      }
    }
  }

 private:
  /// Returns false if the event has no value to erase.
  bool erase(Event& event) const {
    auto payload = decisions_.erased(event);
    if (payload) event.payload = std::move(*payload);
    return payload.has_value();
  }

  /// The starts that are a message of this stream, by consumer.
  [[nodiscard]] std::map<std::string, std::string> starts_by_message(const std::string& stream) const {
    const auto& topology = deployment_.topology;
    std::map<std::string, std::string> starts;
    const auto add = [&](const ConsumerSpec& consumer, const std::string& since) {
      if (!consumer.from_beginning && since.starts_with("message ")) starts[consumer.name] = since;
    };
    for (const auto& consumer : deployment_.admin.consumers(topology, stream))
      add(consumer.spec, consumer.progress.since);
    // If the consumers have moved to other streams since, only their databases know where they began.
    if (topology.layout.streams > 1 && stream == topology.stream)
      if (const auto state = deployment_.admin.stream(topology, stream))
        for (const auto& consumer : topology.consumers)
          if (!jetstream::is_of_a_lost_stream(consumer.since, state->last)) add(consumer, consumer.since);
    return starts;
  }

  [[nodiscard]] bool is_cut(const std::string& stream, const Delivery& delivery) const {
    const auto subjects = cuts_.find(stream);
    if (subjects == cuts_.end()) return false;
    const auto cut = subjects->second.find(family_of(delivery));
    return cut != subjects->second.end() && delivery.sequence <= cut->second;
  }

  /// By the hash of the event id.
  struct Ids {
    std::unordered_set<std::size_t> surviving;
    std::unordered_map<std::size_t, std::uint64_t> cut;  ///< number of messages
  };
  /// Reads where readers of this stream look. A copy may belong to another partition by now.
  [[nodiscard]] Ids count_ids(const std::string& stream) const {
    const auto& root = deployment_.topology.stream;
    Ids ids;
    for (const auto& name : deployment_.streams())
      if ((name == root) == (stream == root))
        deployment_.read_events(name, [&](const Delivery& delivery, const Event& event) {
          if (is_cut(name, delivery))
            ++ids.cut[hash_(event.id)];
          else
            ids.surviving.insert(hash_(event.id));
        });
    return ids;
  }

  /// A participant reports a loss if the stream begins after the last message that it knows to be handled.
  void await_checkpoints(const std::string& stream, std::uint64_t sequence) const {
    for (const auto& entry : deployment_.databases)
      await_progress([&]() -> std::string {
        const auto confirmed = confirmed_sequence(deployment_, entry.second, stream);
        if (!confirmed || *confirmed >= sequence) return "";
        return entry.first + " has confirmed stream " + stream + " only up to message " + std::to_string(*confirmed) +
               "; start it, or see `quadrille status`";
      });
  }

  const Deployment& deployment_;
  const erasure::Decisions& decisions_;
  const std::hash<std::string> hash_{};
  std::map<std::string, std::map<std::string, std::uint64_t>> cuts_;  ///< last sequence to purge, by stream and family
};

}  // namespace

std::size_t count_in_streams(const Deployment& deployment, const erasure::Decisions& decisions,
                             const std::function<void(const Event&)>& take) {
  return StreamErasure(deployment, decisions).find_cuts(take);
}

std::size_t erase_in_streams(const Deployment& deployment, const erasure::Decisions& decisions) {
  constexpr int max_tries = 8;
  StreamErasure erasure(deployment, decisions);
  const auto found = erasure.find_cuts();
  if (!deployment.options.apply || found == 0) return found;
  // The broker confirms a message that it drops as a duplicate, so only reading the copies proves that they exist.
  for (int tries = 0; tries < max_tries; ++tries) {
    erasure.mark_skipped();
    if (erasure.copy()) continue;
    erasure.purge();
    if (erasure.find_cuts() == 0) return found;
  }
  throw Error(Disposition::retry, "the stream still has the values; repeat this command");
}

}  // namespace quadrille::recover
