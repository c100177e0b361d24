#include "jetstream/stream_follower.hpp"

#include "core/base64.hpp"
#include "core/time_text.hpp"
#include "jetstream/ack_subject.hpp"
#include "jetstream/connection.hpp"
#include "jetstream/header_block.hpp"
#include "jetstream/push_consumer.hpp"
#include "jetstream/wire.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <thread>

namespace quadrille::jetstream {
namespace {

constexpr int no_such_stream = 10059;
constexpr std::chrono::milliseconds info_patience{5'000};
constexpr std::chrono::milliseconds between_attempts{100};
constexpr std::chrono::milliseconds read_slice{250};
constexpr std::chrono::seconds shortest_silence = 4 * PushConsumer::heartbeat;
constexpr std::chrono::seconds longest_silence{64};

TimePoint time_of(const AckSubject& place) {
  return TimePoint(std::chrono::duration_cast<TimePoint::duration>(std::chrono::nanoseconds(place.published_ns)));
}

bool is_replicated(const nlohmann::json& info) { return info.value("/config/num_replicas"_json_pointer, 1) > 1; }

}  // namespace

struct StreamFollower::Parts {
  using Clock = std::chrono::steady_clock;

  Parts(const JetStreamSettings& given, std::string stream_name, std::string subject_filter)
      : settings(given),
        stream(std::move(stream_name)),
        filter(std::move(subject_filter)),
        connection(std::make_shared<Connection>(settings, "read", true)) {}
  Parts(std::shared_ptr<Connection> shared, std::string stream_name)
      : settings(shared->settings()), stream(std::move(stream_name)), connection(std::move(shared)) {}

  void subscribe() {
    // On the old connection, the server's answer would queue behind everything that it has sent ahead.
    const bool reconnect = consumer || natsConnection_IsClosed(connection->get());
    consumer.reset();
    newer_than_last_read = false;
    if (reconnect && connection.use_count() == 1) connection = std::make_shared<Connection>(settings, "read", true);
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

  /// Users have not chosen the names of Quadrille's streams, so the absence of one is reported by its meaning.
  [[nodiscard]] std::string explain(const nlohmann::json& error) const {
    const auto text = "stream " + stream + ": " + error.value("description", "unknown error");
    const Topology own;
    if (error.value("err_code", 0) != no_such_stream) return text;
    if (stream != own.stream && stream != "KV_" + own.registry) return text + "; check its name and the NATS account";
    const auto other = stream == own.stream ? "KV_" + own.registry : own.stream;
    try {
      const auto info = connection->request("$JS.API.STREAM.INFO." + other, "", info_patience);
      if (!nlohmann::json::parse(info, nullptr, false).contains("config")) return no_system_text;
    } catch (const Error&) {
      return text;
    }
    return stream == own.stream ? text + "; it holds Quadrille's events, and `quadrille recover` restores it"
                                : "no Quadrille contracts are registered on this NATS server; run `quadrille deploy` "
                                  "and start the participants";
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
    if (answer.contains("error")) throw Error(Disposition::stop, explain(answer["error"]));
    if (!answer.contains("state")) return std::nullopt;
    // Without a leader, any replica answers with its own state.
    if (is_replicated(answer) && answer.value("/cluster/leader"_json_pointer, "").empty()) return std::nullopt;
    return answer;
  }

  [[nodiscard]] std::optional<Delivery> fetch(std::uint64_t sequence) const {
    constexpr int no_message_found = 10037;
    const auto subject = "$JS.API.STREAM.MSG.GET." + stream;
    const nlohmann::json question{{"seq", sequence}, {"next_by_subj", filter.empty() ? ">" : filter}};
    nlohmann::json answer;
    try {
      answer = nlohmann::json::parse(connection->request(subject, question.dump(), info_patience), nullptr, false);
    } catch (const Error&) {
      if (!connection->is_refused(subject)) throw;
      throw Error(Disposition::stop, "cannot confirm that stream " + stream +
                                         " was read completely; allow this NATS user to publish to " + subject);
    }
    if (!answer.contains("message")) {
      const auto error = answer.contains("error") ? answer["error"] : nlohmann::json::object();
      if (error.value("err_code", 0) == no_message_found) return std::nullopt;
      throw Error(error.value("err_code", 0) == no_such_stream ? Disposition::stop : Disposition::retry, explain(error));
    }
    const auto& stored = answer["message"];
    const auto bytes = [&](const char* name) { return from_base64(stored.value(name, "")).value_or(""); };
    return Delivery{.message = {stored.value("subject", ""), parse_header_block(bytes("hdrs")), bytes("data")},
                    .sequence = stored.value("seq", std::uint64_t{0}),
                    .published_at = from_rfc3339(stored.value("time", "")).value_or(TimePoint{})};
  }

  /// True if the stream's leader confirms that it has no unread matching message up to `last`.
  [[nodiscard]] bool leader_has_no_more(std::uint64_t last) const {
    try {
      const auto found = fetch(next);
      return !found || found->sequence > last;
    } catch (const Error&) {
      if (connection->is_refused("$JS.API.STREAM.MSG.GET." + stream)) throw;
      return false;
    }
  }

  const JetStreamSettings settings;
  const std::string stream;
  const std::string filter;
  std::shared_ptr<Connection> connection;
  std::optional<PushConsumer> consumer;
  std::chrono::seconds tolerated_silence = shortest_silence;
  Clock::time_point next_attempt;
  std::uint64_t next = 1;
  std::optional<TimePoint> last_time;  ///< of the message before `next`
  bool diverged = false;
  bool newer_than_last_read = false;  ///< the stream is another one, unless it still has that message
  bool drained = false;
  std::uint64_t handed_out = 0;
  std::uint64_t left_out = 0;
  std::string first_left_out;
};

StreamFollower::StreamFollower(const JetStreamSettings& settings, std::string stream, std::string filter)
    : parts_(std::make_unique<Parts>(settings, std::move(stream), std::move(filter))) {}

StreamFollower::StreamFollower(std::shared_ptr<Connection> connection, std::string stream)
    : parts_(std::make_unique<Parts>(std::move(connection), std::move(stream))) {}

StreamFollower::~StreamFollower() = default;

std::optional<StreamFollower::State> StreamFollower::look() const {
  const auto info = parts_->stream_info("");
  if (!info) return std::nullopt;
  const auto& state = (*info)["state"];
  std::uint64_t uncopied = 0;
  for (const auto& source : info->value("sources", nlohmann::json())) uncopied += source.value("lag", 0ULL);
  const auto limit = info->value("/config/max_consumers"_json_pointer, -1);
  const bool has_room = limit <= 0 || limit - state.value("consumer_count", 0) >= 10;
  return State{info->value("created", ""), state.value("first_seq", std::uint64_t{0}),
               state.value("last_seq", std::uint64_t{0}), uncopied, is_replicated(*info),
               info->value("/config/retention"_json_pointer, "limits") == "limits" && has_room,
               info->value("/config/subjects"_json_pointer, std::vector<std::string>())};
}

std::optional<std::uint64_t> StreamFollower::count_matching() const {
  // nats-server 2.9.10 crashes if it is asked for the subjects of a stream that it is just creating.
  const auto stream = look();
  if (!stream) return std::nullopt;
  if (stream->last == 0) return 0;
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
  constexpr std::size_t max_bytes = 8U << 20U;
  for (std::size_t taken = 0, bytes = 0;
       taken < most && bytes < max_bytes && !parts.diverged && parts.has_consumer(end);) {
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
    ++parts.handed_out;
    bytes += natsMsg_GetDataLength(received->message.get());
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

std::optional<Delivery> StreamFollower::receive_exact(std::chrono::milliseconds longest) {
  std::optional<Delivery> received;
  each(1, longest, [&](natsMsg* message, const AckSubject& place) {
    bool doubtful = false;
    received =
        Delivery{.message = from_nats(message, doubtful), .sequence = place.sequence, .published_at = time_of(place)};
    if (!doubtful) return;
    if (auto stored = fetch(place.sequence); stored && stored->sequence == place.sequence) received = std::move(stored);
  });
  return received;
}

std::optional<Delivery> StreamFollower::fetch(std::uint64_t sequence) const { return parts_->fetch(sequence); }

void StreamFollower::delete_consumer() {
  if (!parts_->consumer) return;
  const auto subject = "$JS.API.CONSUMER.DELETE." + parts_->stream + "." + parts_->consumer->name();
  parts_->consumer.reset();
  try {
    static_cast<void>(parts_->connection->request(subject, "", std::chrono::seconds(2)));
  } catch (const Error&) {
    return;  // it expires
  }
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
    } catch (const Error& error) {
      if (parts_->left_out++ == 0)
        parts_->first_left_out = "message " + std::to_string(place.sequence) + ": " + error.what();
      return;  // its consumers have parked it
    }
    event.published_at = time_of(place);
    take(place.sequence, event);
  });
  return last;
}

/// The servers place a consumer on any replica, which may lag behind the leader or have lost messages.
void StreamFollower::complete(const Range& range, const std::function<void(std::size_t most)>& read_some) {
  auto& parts = *parts_;
  const auto failure = [&](const std::string& text) {
    return Error(Disposition::retry,
                 "stream " + parts.stream + ": " + text + "; check the NATS servers and repeat the command");
  };
  const auto before = look();
  if (!before) throw failure("the server does not respond");
  if (std::min(range.last, before->last) < std::max(range.first, before->first)) return;
  start_at(range.first);
  parts.handed_out = 0;
  for (auto progressed_at = Parts::Clock::now(); parts.next <= range.last;) {
    const auto from = parts.next;
    read_some(std::min<std::uint64_t>(1'000, range.last - from + 1));
    if (parts.diverged) throw failure("it was replaced or restored during the read");
    if (parts.next > range.last || (parts.drained && !before->replicated)) break;
    const bool progressed = parts.next > from;
    if (progressed) progressed_at = Parts::Clock::now();
    const bool idle = !progressed && parts.consumer && parts.consumer->has_been_idle();
    if ((idle || (progressed && parts.drained)) && parts.leader_has_no_more(range.last)) break;
    if (idle) parts.consumer.reset();  // the next one may be on another replica
    if (Parts::Clock::now() - progressed_at > range.patience)
      throw failure("the server stopped sending after message " + std::to_string(from - 1) + " of " +
                    std::to_string(before->last));
  }
  if (!before->replicated) return;
  const auto matching = count_matching();
  const auto after = look();
  if (!matching || !after) throw failure("the server does not respond");
  const auto outside = std::max(range.first, before->first) - std::max<std::uint64_t>(before->first, 1) + after->last -
                       std::min(after->last, parts.next - 1);
  if (parts.handed_out + outside < *matching) throw failure("a replica lacks messages that the leader has");
}

void StreamFollower::receive_all(const Range& range, const std::function<void(std::span<const Delivery>)>& take) {
  complete(range, [&](std::size_t most) {
    if (const auto batch = receive(most, read_slice); !batch.empty()) take(batch);
  });
}

void StreamFollower::read_all(const Range& range,
                              const std::function<void(std::uint64_t sequence, const Event& event)>& take) {
  complete(range, [&](std::size_t most) { static_cast<void>(read(most, read_slice, take)); });
}

std::uint64_t StreamFollower::left_out() const { return parts_->left_out; }

const std::string& StreamFollower::first_left_out() const { return parts_->first_left_out; }

bool StreamFollower::drained() const { return parts_->drained; }

}  // namespace quadrille::jetstream
