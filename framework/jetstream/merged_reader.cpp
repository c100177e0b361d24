#include "jetstream/merged_reader.hpp"

#include "jetstream/stream_follower.hpp"
#include "jetstream/subject_tap.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <list>
#include <thread>

namespace quadrille::jetstream {
namespace {

/// A position in one stream. Requests for single messages are always safe and exact; a consumer only adds speed.
class StreamCursor {
 public:
  StreamCursor(const std::shared_ptr<Connection>& connection, const std::string& name, const MergedRange& range)
      : name_(name), follower_(connection, name), follow_(range.follow) {
    const auto state = follower_.look();
    if (!state)
      throw Error(Disposition::retry, "stream " + name + ": no response; check the server, and that this NATS user " +
                                          "may publish to $JS.API.STREAM.INFO." + name);
    state_ = *state;
    end_ = state_.last + 1;
    next_ = std::min(std::max({range.first_sequence, state_.first, std::uint64_t{1}}), end_);
    if (range.from) next_ = first_stored_at(*range.from);
    if (range.to) end_ = first_stored_at(*range.to);
    constexpr std::uint64_t few_messages = 50;
    try {
      consumes_ = state_.tolerates_readers && (follow_ || end_ - next_ > few_messages);
      if (consumes_) follower_.start_at(next_);
    } catch (const Error&) {
      consumes_ = false;  // for lack of a permission, or at the account's limit
    }
    if (!follow_ || consumes_) return;
    if (state_.tolerates_readers || state_.subjects.empty())
      connection->settings().warn("stream " + name +
                                  " is polled without a consumer; messages that are removed at once are missed");
    else
      tap_.emplace(*connection, state_.subjects);
  }
  StreamCursor(const StreamCursor&) = delete;
  StreamCursor& operator=(const StreamCursor&) = delete;
  ~StreamCursor() {
    // The exported permissions forbid this for Quadrille's stream, where the consumer expires instead.
    if (name_ != Topology{}.stream) follower_.delete_consumer();
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] bool finished() const { return !follow_ && !head_ && next_ >= end_; }
  void pop() { (tapped_ ? tapped_ : head_).reset(); }

  /// Null if there is no message now.
  [[nodiscard]] const Delivery* peek() {
    while (!tapped_) {
      try {
        if (!head_) advance();
      } catch (const Error& error) {
        if (!follow_ || error.disposition() != Disposition::retry) throw;
      }
      if (!tap_ || (head_ && head_->sequence < end_)) return head_ ? &*head_ : nullptr;
      const bool has_stored = head_.has_value();
      tapped_ = tap_->merge(head_);
      if (!has_stored) break;
    }
    return tapped_ ? &*tapped_ : nullptr;
  }

  static constexpr std::chrono::milliseconds poll_interval{50};

 private:
  [[nodiscard]] std::uint64_t first_stored_at(TimePoint time) const {
    auto low = next_;
    for (auto high = end_; low < high;) {
      const auto middle = low + (high - low) / 2;
      if (const auto found = follower_.fetch(middle); found && found->published_at < time)
        low = std::min(found->sequence + 1, high);
      else
        high = middle;
    }
    return low;
  }

  void advance() {
    const bool stored = next_ < end_;
    // A quiet stream must not slow down a busy one.
    if (!stored && (!follow_ || std::chrono::steady_clock::now() < next_poll_)) return;
    while (consumes_ && (!pushed_ || pushed_->sequence < next_)) {
      pushed_ = follower_.receive_exact(std::chrono::milliseconds(stored && !stalled_ ? 250 : 0));
      stalled_ = !pushed_;
      if (stalled_) break;
    }
    if (follower_.diverged())
      throw Error(Disposition::stop, "stream " + name_ + " was replaced or restored; run the command again");
    // A replica can lack messages, so only the leader confirms a gap.
    if (pushed_ && (pushed_->sequence == next_ || !(state_.replicated || follow_)))
      head_.swap(pushed_);
    else if (stored || pushed_ || !consumes_)
      head_ = follower_.fetch(next_);
    if (pushed_ && (!head_ || head_->sequence > pushed_->sequence)) head_ = pushed_;
    next_ = head_ ? head_->sequence + 1 : std::max(next_, end_);
    if (!follow_ && next_ > end_) head_.reset();
    if (!head_) next_poll_ = std::chrono::steady_clock::now() + poll_interval;
  }

  const std::string name_;
  StreamFollower follower_;
  const bool follow_;
  StreamFollower::State state_;
  bool consumes_ = false;
  bool stalled_ = false;
  std::uint64_t next_ = 1;
  std::uint64_t end_ = 1;  ///< after the last wanted message that was stored at the start
  std::optional<Delivery> pushed_;
  std::optional<Delivery> head_;
  std::optional<SubjectTap> tap_;
  std::optional<Delivery> tapped_;  ///< comes before `head_`
  std::chrono::steady_clock::time_point next_poll_;
};

}  // namespace

void read_merged(const JetStreamSettings& settings, const MergedRange& range,
                 const std::function<bool(const std::string&, const Delivery&)>& take,
                 const std::function<void()>& idle) {
  const auto connection = std::make_shared<Connection>(settings, "read", true);
  std::list<StreamCursor> cursors;
  for (const auto& name : range.streams)
    if (cursors.emplace_back(connection, name, range).finished()) cursors.pop_back();
  for (;;) {
    StreamCursor* source = nullptr;
    const Delivery* oldest = nullptr;
    for (auto& cursor : cursors) {
      const auto* head = cursor.peek();
      if (head == nullptr || (oldest != nullptr && oldest->published_at <= head->published_at)) continue;
      oldest = head;
      source = &cursor;
    }
    if (oldest != nullptr) {
      if (!take(source->name(), *oldest)) return;
      source->pop();
    } else if (range.follow) {
      idle();
      std::this_thread::sleep_for(StreamCursor::poll_interval);
    } else {
      return;
    }
  }
}

}  // namespace quadrille::jetstream
