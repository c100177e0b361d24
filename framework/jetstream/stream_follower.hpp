#pragma once

#include "core/event.hpp"
#include "jetstream/jetstream_broker.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quadrille::jetstream {

class Connection;

inline constexpr const char* no_system_text =
    "this NATS server has no Quadrille system; check the URL and the account, or run `quadrille deploy` (`quadrille "
    "recover` after a loss of data). `quadrille replay` and `quadrille graph` also read the streams of other software";

/// Reads a stream in its order from any place on, and goes on as it grows, without a durable: nothing stays on the
/// server, and who reads remembers how far. For tools and projections. Used by one thread.
class StreamFollower {
 public:
  /// Throws Error(stop) that names the server, without its password, when it cannot be reached.
  StreamFollower(const JetStreamSettings& settings, std::string stream, std::string filter);
  /// Reads all subjects over a connection that other followers use too.
  StreamFollower(std::shared_ptr<Connection> connection, std::string stream);
  ~StreamFollower();
  StreamFollower(const StreamFollower&) = delete;
  StreamFollower& operator=(const StreamFollower&) = delete;

  struct State {
    std::string created;  ///< a stream that was deleted and made anew has another time
    std::uint64_t first = 0;
    std::uint64_t last = 0;  ///< sequence of the newest message, 0 for an empty stream
    std::uint64_t uncopied = 0;  ///< messages of its source streams that it does not have yet
    bool replicated = false;
    bool tolerates_readers = true;  ///< one more consumer neither removes messages nor takes a limited place
    std::vector<std::string> subjects = {};  ///< that it takes from publishers
  };
  /// What the server says of the stream; nothing when it does not answer. Throws Error(stop) where there is no such
  /// stream.
  [[nodiscard]] std::optional<State> look() const;

  /// How many messages the stream holds that match the filter; nothing when the server does not answer.
  [[nodiscard]] std::optional<std::uint64_t> count_matching() const;

  /// Reads from this sequence on; what was received before and not handed out yet is dropped. Throws Error(retry) when
  /// the server does not answer.
  void start_at(std::uint64_t sequence);
  /// Like start_at(sequence + 1), but first checks that the message at `sequence` is the one that was read.
  /// `published_at` is that message's time; the epoch if it is unknown.
  void resume_after(std::uint64_t sequence, TimePoint published_at);
  /// True if that check, which is repeated after every interruption, found another message: the stream was replaced.
  /// Nothing is received until the next start.
  [[nodiscard]] bool diverged() const;
  /// Up to `most`, waiting up to `longest` for the first. Empty also while the server is away. After a reconnect, a
  /// lost message or a lost consumer it goes on behind the last one handed out.
  [[nodiscard]] std::vector<Delivery> receive(std::size_t most, std::chrono::milliseconds longest);
  /// One message of any publisher, whose headers may have empty values. Throws as fetch() does.
  [[nodiscard]] std::optional<Delivery> receive_exact(std::chrono::milliseconds longest);
  /// Like receive(), as events, one after the other without keeping any; messages that are no events are
  /// left out, and counted. The sequence of the last message, whatever it was; nothing where there was none.
  [[nodiscard]] std::optional<std::uint64_t> read(
      std::size_t most, std::chrono::milliseconds longest,
      const std::function<void(std::uint64_t sequence, const Event& event)>& take);
  /// How many messages read() has left out so far.
  [[nodiscard]] std::uint64_t left_out() const;
  /// The sequence and the fault of the first of them.
  [[nodiscard]] const std::string& first_left_out() const;
  /// The leader's first matching message at or after `sequence`, without a consumer. Throws Error(retry) if the server
  /// does not answer, and Error(stop) if it refuses.
  [[nodiscard]] std::optional<Delivery> fetch(std::uint64_t sequence) const;
  /// Deletes the consumer now if the server allows it. Otherwise it expires a few seconds after the follower's end.
  void delete_consumer();
  /// The replica that serves this follower had nothing more. The stream may have, so only the functions below can tell
  /// that a read is complete.
  [[nodiscard]] bool drained() const;

  struct Range {
    std::uint64_t first = 1;
    std::uint64_t last = UINT64_MAX;  ///< by default, until the stream has nothing more
    std::chrono::milliseconds patience{15'000};
  };
  /// Passes every matching message that the stream's leader has in the range, and possibly some later ones. Throws
  /// Error(retry) if it cannot, such as when nothing arrives for `patience`.
  void receive_all(const Range& range, const std::function<void(std::span<const Delivery>)>& take);
  /// The same as events.
  void read_all(const Range& range, const std::function<void(std::uint64_t sequence, const Event& event)>& take);

 private:
  template <class Hand>
  void each(std::size_t most, std::chrono::milliseconds longest, const Hand& hand);
  void complete(const Range& range, const std::function<void(std::size_t most)>& read_some);

  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace quadrille::jetstream
