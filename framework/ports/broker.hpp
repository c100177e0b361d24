#pragma once

#include "core/clock.hpp"
#include "core/layout.hpp"
#include "core/message.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

/// The port to the broker. Two implementations pass tests/adapters/ports/broker: framework/jetstream and
/// framework/memory.
namespace quadrille {

/// A message in our hands until it is acknowledged or its time runs out and it is delivered again.
struct Delivery {
  Message message;
  std::string consumer;        ///< the durable it came through
  std::uint64_t sequence = 0;  ///< in the broker's stream
  std::uint32_t attempt = 1;   ///< deliveries so far, this one included
  std::string token;           ///< of the broker, for ack and keep
  std::uint64_t pending = 0;   ///< messages of the durable behind it that the broker had not delivered then
  TimePoint published_at{};    ///< when the broker stored it
};

/// A durable of a participant: what it hears, in the order of the stream.
struct ConsumerSpec {
  std::string name;             ///< `<participant>-<context>-<lane>`
  std::string filter;           ///< `evt.<lane>.<context>.>`
  bool from_beginning = false;  ///< else from what is published after its creation
  std::string since;            ///< or, as ConsumerProgress says it, where one of that name that is gone had begun
  std::chrono::milliseconds ack_wait{30'000};
  std::int64_t max_ack_pending = 256;

  [[nodiscard]] bool reads_all_lanes() const { return filter.starts_with("evt.*."); }
};

/// What the contract asks of the broker.
struct Topology {
  std::string stream = "EVT";
  std::vector<std::string> subjects{"evt.>"};
  std::chrono::seconds duplicate_window{600};
  std::chrono::seconds max_age{7 * 24 * 3600};
  std::uint32_t replicas = 1;  ///< servers that keep a copy of each stream and of the consumers' positions
  std::vector<ConsumerSpec> consumers;
  /// Consumers that are not there yet begin with this message of the stream; 0: as their contract says.
  std::uint64_t from_message = 0;
  /// Else, where the stream is younger than its duplicate window, they begin with it. Somebody may have made it anew
  /// for participants that are at work, and what they have published since cannot be said again yet.
  bool begin_with_young_stream = false;
  /// Key-value bucket in which instances say which contract they run; entries that are not renewed vanish. Empty: none.
  std::string registry = "quadrille_contracts";
  std::chrono::seconds registry_age{3600};
  Layout layout;

  /// The name of the participant's consumer that delivers this subject.
  [[nodiscard]] std::string consumer_of(const std::string& participant, const std::string& subject) const {
    if (layout == initial_layout)
      for (const auto only = quadrille::consumer_of(participant, subject, 1); const auto& consumer : consumers)
        if (consumer.name == only && consumer.reads_all_lanes()) return consumer.name;
    return quadrille::consumer_of(participant, subject);
  }
  /// The layout of one participant's consumers, which may have 16 partitions in a deployment that has one.
  [[nodiscard]] Layout own_layout() const {
    return layout == initial_layout && !consumers.empty() && !consumers.front().reads_all_lanes() ? Layout{} : layout;
  }
};

/// Where a key of a bucket is published.
[[nodiscard]] inline std::string bucket_subject(const std::string& bucket, const std::string& key) {
  return "$KV." + bucket + "." + key;
}

/// What became of a publication.
enum class Published {
  stored,    ///< the broker has it (also: had it already)
  unknown,   ///< no answer in time, or a duplicate that is not committed yet: publish again later
  refused,   ///< the broker forbids the subject: publishing again cannot help
  rejected,  ///< its stream has answered that it does not store it, such as for its size
};

/// Reads from several durables at once. One thread listens and receives; any thread may answer deliveries.
class Receiver {
 public:
  virtual ~Receiver() = default;
  /// Replaces the set of durables that are read. What was fetched and not returned yet of others is given back.
  virtual void listen(std::vector<std::string> consumers) = 0;
  /// Up to `most` deliveries, waiting up to `longest` for the first. Empty when there is none, also while the broker is
  /// away: the receiver reconnects and pulls again by itself.
  [[nodiscard]] virtual std::vector<Delivery> receive(std::size_t most, std::chrono::milliseconds longest) = 0;
  /// Never throws for a broker that is away: the delivery then comes again and meets the inbox.
  virtual void ack(std::span<const Delivery> deliveries) = 0;
  /// Asks for more time (JetStream's +WPI).
  virtual void keep(std::span<const Delivery> deliveries) = 0;
  /// Has them delivered again at once, to whoever reads their durable then (JetStream's -NAK).
  virtual void give_back(std::span<const Delivery> deliveries) = 0;
};

/// How far a durable has come.
struct ConsumerProgress {
  std::string name;
  std::uint64_t pending = 0;         ///< messages it has not delivered yet
  std::uint64_t unacknowledged = 0;  ///< delivered
  std::uint64_t redelivered = 0;     ///< of those, more than once
  std::uint64_t delivered = 0;       ///< sequence of the newest message it has delivered
  std::uint64_t ack_floor = 0;       ///< of what it takes, everything up to this sequence is acknowledged
  std::string since;  ///< where it began, as the broker says it: another one than before may have missed something
};

/// The answer to a question. Called on a thread of its own, one question after the other, so it may take its time. Its
/// errors are answers: it may not throw.
using Answerer = std::function<std::string(const std::string& question)>;

/// Questions are answered until it is destroyed, which waits for the one in hand.
class Serving {
 public:
  virtual ~Serving() = default;
};

/// Thread-safe.
class Broker {
 public:
  virtual ~Broker() = default;
  /// Creates what is missing; where something is there but differs, throws Error(stop) that says what and how to mend.
  virtual void ensure(const Topology& topology) = 0;
  /// The deployed layout; the default if nothing is deployed. Throws Error(retry) while it is being changed.
  [[nodiscard]] virtual Layout layout() { return {}; }
  [[nodiscard]] virtual Layout layout_or(const Layout& /*if_not_deployed*/) { return layout(); }
  /// The filter of a consumer of `EVT`; empty if the consumer does not exist.
  [[nodiscard]] virtual std::string filter_of(const std::string& /*consumer*/) { return {}; }
  /// True if the broker reports another layout than the one given to ensure().
  [[nodiscard]] virtual bool layout_changed() { return false; }
  /// Sends all, waits for the answers (bounded), and tells what became of each, in order. The header `Nats-Msg-Id` of
  /// each must be set. Messages of one call may be stored in any order.
  [[nodiscard]] virtual std::vector<Published> publish(std::span<const Message> messages) = 0;
  /// Why a recent message with this `Nats-Msg-Id` was not stored; empty if the broker gave no reason.
  [[nodiscard]] virtual std::string why_not_stored(const std::string& /*id*/) { return {}; }
  [[nodiscard]] virtual std::unique_ptr<Receiver> receiver() = 0;
  /// Creates the consumer on the stream of another service that stores its filter, and returns a receiver for that
  /// stream. Throws Error if there is no such stream. The default suits a broker that has a single stream.
  [[nodiscard]] virtual std::unique_ptr<Receiver> external_receiver(ConsumerSpec consumer) {
    consumer.from_beginning = true;
    ensure({.consumers = {std::move(consumer)}});
    return receiver();
  }
  /// Answers what is asked at a subject. Of those that serve it in one group, one answers; without a group, all do. The
  /// broker outlives what it returns.
  [[nodiscard]] virtual std::unique_ptr<Serving> serve(const std::string& subject, const std::string& group,
                                                       Answerer answer) = 0;
  /// Asks, and collects answers until there are `enough` or the time is up; at once none where nobody serves the
  /// subject. Throws Error(stop) where the broker forbids to ask there.
  [[nodiscard]] virtual std::vector<std::string> ask(const std::string& subject, const std::string& question,
                                                     std::size_t enough, std::chrono::milliseconds longest) = 0;
  /// Of those of the durables that are there and may be looked at.
  [[nodiscard]] virtual std::vector<ConsumerProgress> progress(std::span<const std::string> consumers) = 0;
  /// The sequence of the newest message in the stream of this durable. Throws Error if the broker does not answer.
  [[nodiscard]] virtual std::uint64_t last_sequence(const std::string& /*consumer*/) { return UINT64_MAX; }
  /// The largest message the broker takes, headers included, in bytes.
  [[nodiscard]] virtual std::size_t max_message_bytes() const = 0;
  /// False while the connection is down.
  [[nodiscard]] virtual bool connected() const = 0;
};

}  // namespace quadrille
