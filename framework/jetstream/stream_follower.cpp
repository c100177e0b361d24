#include "jetstream/stream_follower.hpp"

#include "core/time_text.hpp"
#include "jetstream/ack_subject.hpp"
#include "jetstream/connection.hpp"
#include "jetstream/push_consumer.hpp"
#include "jetstream/wire.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <thread>

namespace quadrille::jetstream {
namespace {

constexpr std::chrono::milliseconds info_patience{5'000};
constexpr std::chrono::milliseconds between_attempts{100};
constexpr std::chrono::seconds shortest_silence = 4 * PushConsumer::heartbeat;
constexpr std::chrono::seconds longest_silence{64};

TimePoint time_of(const AckSubject& place) {
  return TimePoint(std::chrono::duration_cast<TimePoint::duration>(std::chrono::nanoseconds(place.published_ns)));
}

}  // namespace

struct StreamFollower::Parts {
  using Clock = std::chrono::steady_clock;

  Parts(const JetStreamSettings& given, std::string stream_name, std::string subject_filter)
      : settings(given),
        stream(std::move(stream_name)),
        filter(std::move(subject_filter)),
        connection(std::make_unique<Connection>(settings, "read", true)) {}

  void subscribe() {
    // On the old connection, the server's answer would queue behind everything that it has sent ahead.
    const bool reconnect = consumer || natsConnection_IsClosed(connection->get());
    consumer.reset();
    newer_than_last_read = false;
    if (reconnect) connection = std::make_unique<Connection>(settings, "read", true);
    consumer.emplace(*connection, stream, filter, last_time && next > 1 ? next - 1 : next);
  }

  void resubscribe() {
    subscribe();
    // A stream that has become too short delivers no message to compare.
    const auto info = last_time ? stream_info("") : std::nullopt;
    diverged = info && (*info)["state"].value("last_seq", std::uint64_t{0}) + 1 < next;
    newer_than_last_read = info && *last_time != TimePoint{} && from_rfc3339(info->value("created", "")) > *last_time;
  }

  /// Replaces a consumer that is broken or lost. Returns false if there is none until `end`.
  [[nodiscard]] bool has_consumer(Clock::time_point end) {
    if (consumer && consumer->has_been_idle()) tolerated_silence = shortest_silence;
    if (consumer && consumer->silence() > tolerated_silence && connection->connected()) {
      // One large message on a slow link looks like silence too, so the next consumer gets more time.
      tolerated_silence = std::min(tolerated_silence * 2, longest_silence);
      consumer.reset();
    }
    while (!consumer || consumer->broken()) {
      std::this_thread::sleep_until(std::min(next_attempt, end));
      if (Clock::now() < next_attempt) return false;
      try {
        if (!natsConnection_IsReconnecting(connection->get())) resubscribe();
      } catch (const Error&) {
        consumer.reset();
      }
      next_attempt = Clock::now() + between_attempts;
    }
    return !diverged;
  }

  /// Nothing where the server does not answer, or only in part; Error(stop) where it says no.
  [[nodiscard]] std::optional<nlohmann::json> stream_info(const std::string& question) const {
    nlohmann::json answer;
    try {
      const auto text = connection->request("$JS.API.STREAM.INFO." + stream, question, info_patience);
      answer = nlohmann::json::parse(text, nullptr, false);
    } catch (const Error&) {
      return std::nullopt;
    }
    if (answer.contains("error"))
      throw Error(Disposition::stop, "stream " + stream + ": " + answer["error"].value("description", "unknown error"));
    if (!answer.contains("state")) return std::nullopt;
    return answer;
  }

  const JetStreamSettings settings;
  const std::string stream;
  const std::string filter;
  std::unique_ptr<Connection> connection;
  std::optional<PushConsumer> consumer;
  std::chrono::seconds tolerated_silence = shortest_silence;
  Clock::time_point next_attempt;
  std::uint64_t next = 1;
  std::optional<TimePoint> last_time;  ///< of the message before `next`
  bool diverged = false;
  bool newer_than_last_read = false;  ///< the stream is another one, unless it still has that message
  bool drained = false;
  std::uint64_t left_out = 0;
};

StreamFollower::StreamFollower(const JetStreamSettings& settings, std::string stream, std::string filter)
    : parts_(std::make_unique<Parts>(settings, std::move(stream), std::move(filter))) {}

StreamFollower::~StreamFollower() = default;

std::optional<StreamFollower::State> StreamFollower::look() const {
  const auto info = parts_->stream_info("");
  if (!info) return std::nullopt;
  const auto& state = (*info)["state"];
  return State{info->value("created", ""), state.value("first_seq", std::uint64_t{0}),
               state.value("last_seq", std::uint64_t{0})};
}

std::optional<std::uint64_t> StreamFollower::count_matching() const {
  const auto info = parts_->stream_info(nlohmann::json{{"subjects_filter", parts_->filter}}.dump());
  if (!info) return std::nullopt;
  std::uint64_t count = 0;
  const auto& state = (*info)["state"];
  if (state.contains("subjects"))
    for (const auto& [subject, messages] : state["subjects"].items()) count += messages.get<std::uint64_t>();
  return count;
}

void StreamFollower::start_at(std::uint64_t sequence) {
  parts_->next = std::max<std::uint64_t>(sequence, 1);
  parts_->last_time.reset();
  parts_->drained = parts_->diverged = false;
  parts_->subscribe();
}

void StreamFollower::resume_after(std::uint64_t sequence, TimePoint published_at) {
  parts_->next = sequence + 1;
  parts_->last_time = published_at;
  parts_->drained = parts_->diverged = false;
  parts_->subscribe();
}

bool StreamFollower::diverged() const { return parts_->diverged; }

/// Hands over up to `most` messages with their places.
template <class Hand>
void StreamFollower::each(std::size_t most, std::chrono::milliseconds longest, const Hand& hand) {
  auto& parts = *parts_;
  auto end = Parts::Clock::now() + longest;
  for (std::size_t taken = 0; taken < most && !parts.diverged && parts.has_consumer(end);) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - Parts::Clock::now());
    const auto received = parts.consumer->next(std::min<std::chrono::milliseconds>(left, PushConsumer::heartbeat));
    if (!received) {
      // After a control message, more may be waiting.
      if (parts.consumer->silence() > Parts::Clock::duration::zero() && Parts::Clock::now() >= end) return;
      continue;
    }
    const auto& place = received->place;
    if (parts.last_time && place.sequence + 1 == parts.next) {
      parts.diverged = *parts.last_time != TimePoint{} && *parts.last_time != time_of(place);
      parts.drained = place.pending == 0 && !parts.diverged;
      parts.last_time = time_of(place);
      parts.newer_than_last_read = false;
    }
    if (place.sequence < parts.next) continue;
    if (parts.newer_than_last_read) {
      parts.diverged = true;
      return;
    }
    parts.tolerated_silence = shortest_silence;
    parts.last_time = time_of(place);
    parts.next = place.sequence + 1;
    parts.drained = place.pending == 0;
    hand(received->message.get(), place);
    if (taken++ == 0) end = Parts::Clock::now();
  }
}

std::vector<Delivery> StreamFollower::receive(std::size_t most, std::chrono::milliseconds longest) {
  std::vector<Delivery> received;
  each(most, longest, [&](natsMsg* message, const AckSubject& place) {
    received.push_back({.message = from_nats(message),
                        .sequence = place.sequence,
                        .attempt = place.deliveries,
                        .published_at = time_of(place)});
  });
  return received;
}

std::optional<std::uint64_t> StreamFollower::read(
    std::size_t most, std::chrono::milliseconds longest,
    const std::function<void(std::uint64_t sequence, const Event& event)>& take) {
  std::optional<std::uint64_t> last;
  Event event;
  each(most, longest, [&](natsMsg* message, const AckSubject& place) {
    last = place.sequence;
    try {
      event_from_nats(message, event);
    } catch (const Error&) {
      ++parts_->left_out;  // its consumers have parked it
      return;
    }
    event.published_at = time_of(place);
    take(place.sequence, event);
  });
  return last;
}

std::uint64_t StreamFollower::left_out() const { return parts_->left_out; }

bool StreamFollower::drained() const { return parts_->drained; }

}  // namespace quadrille::jetstream
