#include "operations/lifecycle/stream_erasure.hpp"

#include "app/recovery/checkpoints.hpp"
#include "app/recovery/event_scan.hpp"
#include "core/envelope.hpp"
#include "core/subject.hpp"
#include "jetstream/consumer_begin.hpp"
#include "jetstream/server_api.hpp"
#include "operations/lifecycle/catch_up.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <unordered_set>

namespace quadrille::lifecycle {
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
  transaction->inbox().set_applied(name, versions);
  transaction->commit();
}

class StreamErasure {
 public:
  StreamErasure(const Deployment& deployment, const EraseEvent& erase) : deployment_(deployment), erase_(erase) {}

  /// Returns the number of events with values.
  std::size_t find_cuts() {
    cuts_.clear();
    std::set<std::string> ids;
    for (const auto& stream : deployment_.streams()) {
      std::map<std::string, std::uint64_t> ends;
      std::set<std::string> affected;
      read(stream, [&](const Delivery& delivery, Event& event) {
        ends[family_of(delivery)] = delivery.sequence;
        if (!erase_(event)) return;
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
      std::map<std::string, std::string> starts;  // by consumer
      for (const auto& consumer : deployment_.admin.consumers(deployment_.topology, stream))
        if (!consumer.spec.from_beginning && consumer.progress.since.starts_with("message "))
          starts[consumer.spec.name] = consumer.progress.since;
      if (starts.empty()) continue;
      std::map<std::string, std::vector<Event>> skipped;  // by participant
      read(stream, [&](const Delivery& delivery, const Event& event) {
        if (!is_cut(stream, delivery)) return;
        for (const auto& [name, database] : deployment_.databases) {
          const auto start = starts.find(consumer_of(name, delivery.message.subject));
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
      const auto safe = surviving_ids(stream);
      // Otherwise repeated erasures would keep events in the stream for ever.
      const auto state = deployment_.admin.stream(deployment_.topology, stream);
      const auto expired = recovery::retention_start(*deployment_.databases.begin()->second.store,
                                                     state ? state->max_age : std::chrono::seconds(0));
      std::vector<Event> batch;
      const auto publish = [&] {
        recovery::republish(*deployment_.broker, deployment_.topology.layout, std::exchange(batch, {}));
      };
      read(stream, [&](const Delivery& delivery, Event& event) {
        const auto id = hash_(event.id);
        if (!is_cut(stream, delivery) || safe.contains(id) || (!erase_(event) && event.recorded_at < expired)) return;
        if (published.empty())
          for (const auto& name : deployment_.streams())
            deployment_.admin.forget_message_ids(deployment_.topology, name);
        if (published.insert(id).second) batch.push_back(std::move(event));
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
  void read(const std::string& stream, const std::function<void(const Delivery&, Event&)>& take) const {
    deployment_.read_stream(stream, [&](std::span<const Delivery> batch) {
      for (const auto& delivery : batch) {
        Event event;
        try {
          event = to_event(delivery.message);
        } catch (const Error&) {
          continue;
        }
        take(delivery, event);
      }
    });
  }

  [[nodiscard]] bool is_cut(const std::string& stream, const Delivery& delivery) const {
    const auto subjects = cuts_.find(stream);
    if (subjects == cuts_.end()) return false;
    const auto cut = subjects->second.find(family_of(delivery));
    return cut != subjects->second.end() && delivery.sequence <= cut->second;
  }

  /// Hashes of the ids that stay where readers of this stream look. A copy may belong to another partition by now.
  [[nodiscard]] std::unordered_set<std::size_t> surviving_ids(const std::string& stream) const {
    const auto& root = deployment_.topology.stream;
    std::unordered_set<std::size_t> ids;
    for (const auto& name : deployment_.streams())
      if ((name == root) == (stream == root))
        read(name, [&](const Delivery& delivery, const Event& event) {
          if (!is_cut(name, delivery)) ids.insert(hash_(event.id));
        });
    return ids;
  }

  /// A participant reports a loss if the stream begins after the last message that it knows to be handled.
  void await_checkpoints(const std::string& stream, std::uint64_t sequence) const {
    for (const auto& entry : deployment_.databases)
      await_progress([&]() -> std::string {
        const auto saved = recovery::load_checkpoints(*entry.second.store, stream, 1);
        if (entry.second.participant.hears.empty() || saved.empty() || saved.front().consumed >= sequence) return "";
        return entry.first + " has confirmed stream " + stream + " only up to message " +
               std::to_string(saved.front().consumed) + "; start it, or see `quadrille status`";
      });
  }

  const Deployment& deployment_;
  const EraseEvent& erase_;
  const std::hash<std::string> hash_{};
  std::map<std::string, std::map<std::string, std::uint64_t>> cuts_;  ///< last sequence to purge, by stream and family
};

}  // namespace

std::size_t erase_in_streams(const Deployment& deployment, const EraseEvent& erase) {
  constexpr int max_tries = 8;
  StreamErasure erasure(deployment, erase);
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

}  // namespace quadrille::lifecycle
