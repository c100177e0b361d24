#include "path/measurements.hpp"
#include "path/watch.hpp"

#include <algorithm>
#include <cstdio>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace quadrille::bench {
namespace {

using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

/// What must not grow while the load stays the same. Of several participants, the most.
struct Reading {
  double megabytes = 0;
  std::size_t descriptors = 0;
  long outbox_dead = 0;  ///< rows
  long outbox_kilobytes = 0;
};

Reading read(Stand& stand) {
  Reading reading;
  for (const auto* participant : participants) {
    const auto outbox = [&](const char* what) {
      return std::stol(stand.query(participant, std::string("SELECT ") + what +
                                                    " FROM pg_stat_user_tables WHERE schemaname = 'quadrille' AND "
                                                    "relname = 'outbox'"));
    };
    reading.megabytes = std::max(reading.megabytes, stand.memory(participant).now_megabytes);
    reading.descriptors = std::max(reading.descriptors, stand.descriptors(participant));
    reading.outbox_dead = std::max(reading.outbox_dead, outbox("n_dead_tup"));
    reading.outbox_kilobytes = std::max(reading.outbox_kilobytes, outbox("pg_total_relation_size(relid) / 1024"));
  }
  return reading;
}

/// Sagas at a steady rate, and lines that tell how it goes.
class Soak {
 public:
  Soak(Stand& stand, SagaLoad& load)
      : stand_(stand), load_(load), ends_(stand.system().nats_url("opener"), "evt.*.third.>") {
    std::printf("%8s %10s %10s %10s %10s %8s %12s %10s\n", "seconds", "sagas/s", "started", "behind", "MB", "files",
                "outbox dead", "outbox kB");
  }

  /// Sagas a second when there are always some to do.
  double measure_peak(std::size_t sagas) {
    const telemetry::Stopwatch watch;
    load_.publish(sagas);
    begun_ += sagas;
    ends_.await(begun_);
    return static_cast<double>(sagas) / watch.seconds();
  }

  /// Begins so many sagas a second for so long.
  std::vector<Reading> run(double rate, seconds length) {
    const auto between_lines = std::clamp(length / 20, seconds(5), seconds(30));
    std::vector<Reading> readings;
    const auto start = Clock::now();
    std::size_t begun = 0;
    for (auto next_line = start + between_lines; Clock::now() - start < length;) {
      const std::chrono::duration<double> gone = Clock::now() - start;
      if (const auto due = static_cast<std::size_t>(rate * gone.count()); due > begun) {
        load_.publish(due - begun);
        begun_ += due - begun;
        begun = due;
      }
      if (Clock::now() >= next_line) {
        next_line += between_lines;
        readings.push_back(line(rate));
        expect_nothing_twice();
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return readings;
  }

  [[nodiscard]] std::size_t behind() const { return begun_ - std::min(begun_, ends_.seen()); }

  /// Until every saga has ended; how long that took.
  double catch_up() {
    const telemetry::Stopwatch watch;
    ends_.await(begun_);
    line(0);
    return watch.seconds();
  }

  /// Each participant has taken its step for each saga, once.
  void check() {
    for (const auto* participant : participants) {
      const auto events =
          stand_.query(participant, "SELECT count(*) || ' of ' || count(DISTINCT key) FROM quadrille.events");
      const auto once = std::to_string(begun_);
      if (events != once + " of " + once)
        complaints_.push_back(std::string(participant) + " has recorded " + events + " sagas, " + once +
                              " had started");
    }
  }

  /// Of the latest: all would take the longer the longer it goes on, and check() looks at them.
  void expect_nothing_twice() {
    for (const auto* participant : participants)
      if (const auto doubled = stand_.query(participant,
                                            "SELECT count(*) - count(DISTINCT key) FROM (SELECT key FROM "
                                            "quadrille.events ORDER BY position DESC LIMIT 50000) AS latest");
          doubled != "0")
        complaints_.push_back(std::string(participant) + " has recorded " + doubled + " sagas twice");
  }

  /// What grows with time and not with the load is a leak.
  void expect_flat(const char* what, double early, double late, double slack) {
    if (late > early * 1.25 + slack)
      complaints_.push_back(std::string(what) + " grew from " + std::to_string(early) + " to " + std::to_string(late));
  }

  void expect_overload(std::size_t left) {
    if (left == 0) complaints_.push_back("twice the peak rate caused no backlog, so overload was not tested");
  }

  [[nodiscard]] const std::vector<std::string>& complaints() const { return complaints_; }

 private:
  Reading line(double rate) {
    const auto reading = read(stand_);
    const std::chrono::duration<double> gone = Clock::now() - start_;
    std::printf("%8.0f %10.0f %10zu %10zu %10.1f %8zu %12ld %10ld\n", gone.count(), rate, begun_, behind(),
                reading.megabytes, reading.descriptors, reading.outbox_dead, reading.outbox_kilobytes);
    std::fflush(stdout);
    return reading;
  }

  Stand& stand_;
  SagaLoad& load_;
  const Watch ends_;
  const Clock::time_point start_ = Clock::now();
  std::size_t begun_ = 0;
  std::vector<std::string> complaints_;
};

template <class Member>
double most(const std::vector<Reading>& readings, std::size_t from, std::size_t to, Member member) {
  double found = 0;
  for (auto i = from; i < to; ++i) found = std::max(found, static_cast<double>(readings[i].*member));
  return found;
}

}  // namespace

bool soak(Stand& stand, SagaLoad& load, seconds length) {
  constexpr std::size_t sample = 30'000;
  stand.start_participants();
  Soak soak(stand, load);
  const auto peak = soak.measure_peak(sample);
  std::printf("peak rate: %.0f sagas/s; running at 80 %% of it\n", peak);
  const auto steady = soak.run(0.8 * peak, length);
  soak.catch_up();

  const auto half = steady.size() / 2;
  soak.expect_flat("memory (MB)", most(steady, 0, half, &Reading::megabytes),
                   most(steady, half, steady.size(), &Reading::megabytes), 4);
  soak.expect_flat("open files", most(steady, 0, half, &Reading::descriptors),
                   most(steady, half, steady.size(), &Reading::descriptors), 4);
  soak.expect_flat("dead rows of an outbox", most(steady, 0, half, &Reading::outbox_dead),
                   most(steady, half, steady.size(), &Reading::outbox_dead), 10'000);
  soak.expect_flat("outbox size (kB)", most(steady, 0, half, &Reading::outbox_kilobytes),
                   most(steady, half, steady.size(), &Reading::outbox_kilobytes), 4'096);

  std::printf("running at twice the peak rate\n");
  const auto overload = soak.run(2 * peak, std::clamp(length / 5, seconds(10), seconds(120)));
  const auto left = soak.behind();
  std::printf("%zu sagas behind; caught up in %.1f s\n", left, soak.catch_up());
  soak.expect_overload(left);
  const auto middle = overload.size() / 2;
  soak.expect_flat("memory under overload (MB)", most(overload, 0, middle, &Reading::megabytes),
                   most(overload, middle, overload.size(), &Reading::megabytes), 8);
  soak.check();
  stand.stop_participants();
  for (const auto& complaint : soak.complaints()) std::printf("VIOLATED: %s\n", complaint.c_str());
  if (soak.complaints().empty()) std::printf("all invariants held\n");
  return soak.complaints().empty();
}

}  // namespace quadrille::bench
