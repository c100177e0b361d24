#pragma once

#include "core/backoff.hpp"
#include "core/clock.hpp"
#include "core/recent.hpp"
#include "core/recurring.hpp"
#include "ports/broker.hpp"
#include "ports/outbox_source.hpp"
#include "ports/store.hpp"
#include "runtime/common/batch_pace.hpp"
#include "runtime/common/drive.hpp"
#include "runtime/fencing/lease_keeper.hpp"
#include "telemetry/log.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace quadrille::runtime {

class Exporter;

/// What the process does when something can only be mended by a person.
class Stopper {
 public:
  virtual ~Stopper() = default;
  virtual void stop_because(const std::string& reason) = 0;
  /// The instance has stopped, but steps that timed out have not returned. If this returns, the caller waits for them.
  virtual void steps_still_run() {}
};

/// Outbox -> broker: publishes, waits for the broker's answers, and only then removes. A crash in between gives a
/// duplicate, never a loss. One active relay a participant, by lease; removal is fenced by its epoch. Within a stream
/// the next event is sent only when the one before it is stored. What this process has recorded is published as it was
/// handed over; what others have, or what is left, comes from the source.
class Relay {
 public:
  static constexpr const char* lease_name = "relay";

  struct Settings {
    std::size_t batch = 500;
    std::chrono::milliseconds slow_poll{1000};    ///< the safety net when no bell rings
    std::chrono::milliseconds until_removal{20};  ///< of what is published, together with what follows it
    Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(10)};
    std::function<void()> beat = [] {};  ///< called each time round
    Drive drive = Drive::threads;
    Layout layout;
    Exporter* exporter = nullptr;  ///< outlives the relay, which runs it
  };

  /// Everything it is given outlives it.
  Relay(Store& store, OutboxSource& source, Broker& broker, const LeaseKeeper& leases, const Clock& clock,
        const telemetry::Log& log, Stopper& stopper, Settings settings);
  ~Relay();

  /// Goes round once; how long to wait before the next time, unless it is woken. Nothing once it has stopped for good.
  std::optional<std::chrono::milliseconds> step();
  /// What a commit of this process has put into the outbox: for this relay, or the one of another process to find.
  void offer(std::vector<Outbox::Entry> recorded);
  /// Later events are published for this layout.
  void follow(Layout layout) { layout_ = layout; }
  /// The end of its work: publishes what is committed until the outbox is empty, at most this long. True when it is.
  bool drain(std::chrono::milliseconds longest);

 private:
  void ring();
  void end_work();
  void run(const std::stop_token& stopping);
  void listen(const std::stop_token& stopping);
  [[nodiscard]] std::chrono::milliseconds go_round(const Lease& lease);
  /// Publishes what was offered, but for what the source has to put in order first.
  void publish_offered();
  /// True when the source has more at once, or what the broker did not take may be asked of it again at once; of what
  /// comes later it rings, or somebody does.
  [[nodiscard]] bool pass(OutboxSource& source);
  /// What the broker has, from the outbox. False where the lease is another's now.
  bool remove(const Lease& lease);
  /// How many the broker has taken.
  std::size_t publish(std::vector<Outbox::Entry> entries, OutboxSource& source);
  /// With Drive::steps. Returns how long to wait for the next copy.
  [[nodiscard]] std::chrono::milliseconds export_copies();
  [[nodiscard]] std::optional<Recurring::Pause> run_exports();
  void note_rejected(const Event& event);
  /// Leaves out the rejected streams, except for one batch of those whose next try is due.
  [[nodiscard]] std::vector<Outbox::Entry> take_beside_rejected();
  void forget();
  void wait(const std::stop_token& stopping, std::chrono::milliseconds longest);

  Store& store_;
  OutboxSource& source_;
  Broker& broker_;
  const LeaseKeeper& leases_;
  const Clock& clock_;
  const telemetry::Log& log_;
  Stopper& stopper_;
  const Settings settings_;
  std::atomic<Layout> layout_{settings_.layout};
  std::mutex mutex_;
  std::condition_variable_any bell_;
  bool rung_ = false;                   ///< the source has something that nobody has offered
  std::vector<Outbox::Entry> offered_;  ///< in the order of their commits
  std::size_t offered_bytes_ = 0;
  // Of the worker, and of drain() after its end.
  std::uint32_t failures_ = 0;
  BatchPace pace_;
  std::chrono::milliseconds pause_{};               ///< after this round, so that the next one publishes more at once
  bool goes_through_ = true;                        ///< the broker has taken something of what it was given last
  std::map<std::uint64_t, std::string> published_;  ///< not removed yet, with the keys of their aggregates
  Recent<StreamName, std::uint64_t> newest_;        ///< versions that the broker has
  std::chrono::steady_clock::time_point next_look_{};
  std::chrono::steady_clock::time_point next_removal_{};
  std::chrono::steady_clock::time_point next_export_{};
  /// Streams whose next event the broker has rejected, and when to try it again.
  std::map<StreamName, std::chrono::steady_clock::time_point> rejected_;
  std::uint64_t rejections_ = 0;
  std::chrono::steady_clock::time_point round_began_{};   ///< of the retries
  std::chrono::steady_clock::time_point next_retries_{};  ///< after one has failed, the other streams have their turn
  std::jthread listener_;
  std::jthread worker_;
  Recurring exports_;  ///< an external stream that does not answer must not hold up events
};

}  // namespace quadrille::runtime
