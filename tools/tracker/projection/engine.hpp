#pragma once

#include "core/clock.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/v1/registration.pb.h"
#include "telemetry/log.hpp"
#include "tracker/projection/census.hpp"
#include "tracker/store/tables.hpp"
#include "tracker/verdict/holdups.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

namespace quadrille::tracker {

class Choreographies;
class Fold;

struct EngineSettings {
  jetstream::JetStreamSettings nats;
  postgres::PostgresSettings database;
  std::chrono::milliseconds keep_finished{
      std::chrono::hours(24 * 30)};                     ///< how long sagas that are over stay in the list
  std::vector<quadrille::v1::Registration> external{};  ///< contracts of external services
};

/// How far the tracker is.
struct Progress {
  std::uint64_t sequence = 0;        ///< read and folded
  std::uint64_t stream_last = 0;     ///< the newest of the broker's stream
  std::chrono::milliseconds lag{0};  ///< age of the oldest event that is known and not folded; 0 when there is none
  bool broker = false;               ///< it answers
  bool database = false;
  std::string failure;  ///< the error that has paused the projection; empty while it runs
  int generation = 0;
  struct Rebuild {
    std::uint64_t sequence = 0;
    std::uint64_t until = 0;
    TimePoint started_at{};  ///< or gone on with
  };
  std::optional<Rebuild> rebuild;
  std::string rebuild_error;    ///< why the last one that was asked for has not begun; empty when it has
  std::uint64_t contracts = 1;  ///< grows whenever another contract is known
  std::uint64_t moves = 0;      ///< grows whenever the tables have changed
};

/// Reads the broker's stream and keeps the tables up, in a thread of its own. A rebuild folds the stream into tables
/// beside the served ones, which stay up to date meanwhile, and takes their place when it has caught up; interrupted,
/// also by the end of the process, it goes on where it was. Never decides anything.
class Engine {
 public:
  Engine(EngineSettings settings, const Clock& clock, const telemetry::Log& log);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// Asks for a rebuild from message `from` of the stream on; it begins after one that is going on. What the served
  /// tables know from before that message is taken over, and so is what they know from before the stream's first:
  /// nobody else knows it any more. 1 <= from <= progress().sequence + 1.
  /// `rate` limits the messages per second, also of a rebuild that is going on; 0 sets no limit.
  void rebuild(std::uint64_t from, std::uint64_t rate = 0);
  [[nodiscard]] Progress progress() const;
  [[nodiscard]] Census::Counts counts() const { return census_.counts(); }
  /// The tables that are served now. The answer keeps them usable until the reader lets go of it. Throws Error(retry)
  /// while the database has not answered yet.
  [[nodiscard]] std::shared_ptr<Tables> served() const;
  /// The stuck messages that the saga may wait behind.
  [[nodiscard]] std::vector<history::Holdup> holdups_before(const Trail& trail) const;
  /// Waits until the tables have changed since `moves`, at most this long.
  [[nodiscard]] std::uint64_t await_move(std::uint64_t moves, std::chrono::milliseconds longest) const;

 private:
  void run(const std::stop_token& stopping);
  /// The generation of a rebuild that was interrupted, to be gone on with.
  std::optional<int> open();
  [[nodiscard]] std::unique_ptr<Fold> begin_rebuild(int generation, Choreographies& choreographies, const Fold& live);
  /// Null where it cannot begin, which progress() then tells.
  [[nodiscard]] std::unique_ptr<Fold> begin_wanted_rebuild(std::uint64_t from, Choreographies& choreographies,
                                                           const Fold& live);
  void work(const std::stop_token& stopping);
  void serve(std::shared_ptr<Tables> tables);
  void advance(const std::function<void(Progress&)>& change);

  const EngineSettings settings_;
  const Clock& clock_;
  const telemetry::Log& log_;
  Census census_;
  postgres::Pool pool_;
  std::atomic<std::uint64_t> rebuild_from_{0};  ///< 0: none is wanted
  std::atomic<std::uint64_t> rebuild_rate_{0};
  mutable std::mutex mutex_;
  mutable std::condition_variable moved_;
  Progress progress_;
  std::shared_ptr<Tables> served_;
  std::shared_ptr<const Holdups> holdups_;  ///< of the served tables
  std::jthread worker_;
};

}  // namespace quadrille::tracker
