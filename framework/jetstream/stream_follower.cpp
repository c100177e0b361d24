#include "jetstream/stream_follower.hpp"

#include "jetstream/ack_subject.hpp"
#include "jetstream/connection.hpp"
#include "jetstream/translate.hpp"
#include "jetstream/wire.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::jetstream {
namespace {

constexpr std::chrono::milliseconds info_patience{5'000};

TimePoint time_of(const AckSubject& place) {
  return TimePoint(std::chrono::duration_cast<TimePoint::duration>(std::chrono::nanoseconds(place.published_ns)));
}

}  // namespace

struct StreamFollower::Parts {
  /// A connection with what is received over it.
  struct Line {
    explicit Line(const JetStreamSettings& settings) : connection(settings, "read", true) {
      jsOptions options;
      check(jsOptions_Init(&options), "make JetStream options");
      if (!settings.domain.empty()) options.Domain = settings.domain.c_str();
      jsCtx* raw = nullptr;
      check(natsConnection_JetStream(&raw, connection.get(), &options), "use JetStream");
      context = JetStreamContext(raw);
    }

    // Ends after its connection, and so does not ask the server to delete its consumer, which who may only read may
    // not, and would wait for in vain: a consumer without a name vanishes by itself.
    Subscription subscription;
    Connection connection;
    JetStreamContext context;
  };

  Parts(const JetStreamSettings& given, std::string stream_name, std::string subject_filter, std::size_t most)
      : settings(given),
        stream(std::move(stream_name)),
        filter(std::move(subject_filter)),
        buffer(most),
        line(std::make_unique<Line>(settings)) {}

  void subscribe() {
    // Over a new line: the library does not bear a subscription to end while much comes in for it.
    if (line->subscription) line = std::make_unique<Line>(settings);
    generation = line->connection.generation();
    jsSubOptions options;
    check(jsSubOptions_Init(&options), "make options");
    options.Stream = stream.c_str();
    options.Ordered = true;
    options.Config.DeliverPolicy = js_DeliverByStartSequence;
    options.Config.OptStartSeq = last_time && next > 1 ? next - 1 : next;
    natsSubscription* raw = nullptr;
    check(js_SubscribeSync(&raw, line->context.get(), filter.c_str(), nullptr, &options, nullptr),
          "read stream " + stream);
    line->subscription = Subscription(raw);
    // Bounded by the server's flow control and is_full(), not by dropping what does not fit.
    check(natsSubscription_SetPendingLimits(line->subscription.get(), -1, -1), "read without limits");
  }

  /// The server waits when much is on the way, but every heartbeat that finds it waiting has the client let it go on:
  /// for a reader that is slower than that, the whole stream would pile up here.
  [[nodiscard]] bool is_full() const {
    int messages = 0;
    int bytes = 0;
    return natsSubscription_GetPending(line->subscription.get(), &messages, &bytes) == NATS_OK &&
           static_cast<std::size_t>(bytes) > buffer;
  }

  /// Nothing where the server does not answer, or only in part; Error(stop) where it says no.
  [[nodiscard]] std::optional<nlohmann::json> stream_info(const std::string& question) const {
    nlohmann::json answer;
    try {
      const auto text = line->connection.request("$JS.API.STREAM.INFO." + stream, question, info_patience);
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
  const std::size_t buffer;
  std::unique_ptr<Line> line;
  std::uint64_t next = 1;
  std::uint64_t generation = 0;
  std::optional<TimePoint> last_time;  ///< of the message before `next`, after resume_after()
  bool diverged = false;
  bool drained = false;
  std::uint64_t left_out = 0;
};

StreamFollower::StreamFollower(const JetStreamSettings& settings, std::string stream, std::string filter,
                               std::size_t buffer)
    : parts_(std::make_unique<Parts>(settings, std::move(stream), std::move(filter), buffer)) {}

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
  std::size_t taken = 0;
  auto& parts = *parts_;
  if (parts.generation != parts.line->connection.generation() || parts.is_full()) {
    try {
      parts.subscribe();
    } catch (const Error&) {
      parts.generation = ~parts.line->connection.generation();  // not yet: again next time
      return;
    }
  }
  while (taken < most && !parts.diverged) {
    natsMsg* raw = nullptr;
    const auto status =
        natsSubscription_NextMsg(&raw, parts.line->subscription.get(), taken == 0 ? longest.count() : 1);
    if (status == NATS_TIMEOUT || status == NATS_CONNECTION_DISCONNECTED) break;
    if (status != NATS_OK) {  // the subscription has ended: the server has lost what was behind it
      parts.generation = ~parts.line->connection.generation();
      break;
    }
    const Msg message(raw);
    const auto place = parse_ack_subject(natsMsg_GetReply(raw));
    if (!place) continue;
    if (parts.last_time) {
      if (parts.generation != parts.line->connection.generation()) break;  // the next call checks first
      if (place->sequence + 1 == parts.next) {
        parts.diverged = *parts.last_time != TimePoint{} && *parts.last_time != time_of(*place);
        parts.drained = place->pending == 0;
      }
      if (place->sequence + 1 >= parts.next) parts.last_time = time_of(*place);
    }
    if (place->sequence < parts.next) continue;
    parts.next = place->sequence + 1;
    parts.drained = place->pending == 0;
    hand(raw, *place);
    ++taken;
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
