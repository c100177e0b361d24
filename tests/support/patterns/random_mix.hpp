#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace patterns {

/// A stage of a RandomMix. Its step `Charge` takes a payment, and `Refund` compensates that.
struct Station {
  enum class Shape : std::uint8_t { line, loop, fan_out, join };
  enum class Keys : std::uint8_t { kept, none, at_most_once };

  std::string number;  ///< ends the names of its service, steps and events
  Shape shape = Shape::line;
  Keys keys = Keys::kept;  ///< of its provider
  bool is_pivot = false;
  bool is_at_desk = false;  ///< its steps share their aggregate with the start, the timeout and the cancellation
  bool is_shared = false;
  bool waits = false;
  bool has_timer = false;  ///< that limits its wait
  bool uses_sdk = false;   ///< Step::call() instead of the provider client
  bool is_limited = false;
  std::size_t instances = 1;

  [[nodiscard]] std::string name() const { return "till" + number; }
  [[nodiscard]] std::string participant() const { return is_at_desk ? "desk" : name(); }
};

/// What one function of a station does besides returning its event.
struct Body {
  enum class Sql : std::uint8_t { none, insert, unique_insert, returning, function };
  Sql sql = Sql::none;
  bool counts = false;  ///< it changes counted resources
  bool writes_first = false;
  int calls = 0;
};

/// A random contract in the short form that mixes as many features as possible, with the way in which it is operated.
/// The participant `desk` starts a saga with the command Order, and cancels it with Revoke. The last station is the
/// pivot.
///
/// A *path* such as "o7/till2/1" names one payment: its order, its station, and its round or item.
///
/// A test keeps a design that has found a fault by writing out its members. So give a new feature a member that is off
/// by default, and take its random choices from draw(). It then changes no such run.
struct RandomMix {
  static constexpr std::chrono::seconds timeout{45};     ///< of a choreography
  static constexpr std::chrono::seconds wait_limit{20};  ///< of a station with a timer

  /// A number below `end` that depends only on the seed and the question, so a repeated step decides the same.
  [[nodiscard]] std::uint32_t draw(const std::string& question, std::uint32_t end) const;
  /// Each payment has its own bodies, so one contract stands for many programs.
  [[nodiscard]] Body body(const std::string& function, const std::string& path) const;
  [[nodiscard]] const Station& station_of(const std::string& path) const;
  /// A blank one for a desk without a station.
  [[nodiscard]] Station station_at(const std::string& participant) const;
  /// Whether a wait of the station ends without its notice.
  [[nodiscard]] bool limits_wait(const Station& station) const;
  /// Where the reader gets the status of a pending payment.
  enum class StatusSource : std::uint8_t { notice, read };
  [[nodiscard]] StatusSource status_source(const std::string& path) const;
  [[nodiscard]] std::string outline() const;
  [[nodiscard]] std::string contract() const;

  std::uint32_t seed = 0;  ///< of what happens during a run
  bool is_orchestrated = false;
  bool has_timeout = false;
  bool has_cancel = false;
  bool has_gate = false;          ///< see MixGate
  bool has_second_tries = false;  ///< some customers pay after a failure, and some notices have no status
  /// A step whose limit is far too low for the orders, which then all arrive at once. Mostly empty.
  std::string bottleneck{};
  std::size_t batch = 100;  ///< also the size of a page of pending messages or timers
  std::vector<Station> stations{};
};

[[nodiscard]] RandomMix draw_mix(std::uint32_t seed);

[[nodiscard]] inline std::string order_of(const std::string& path) { return path.substr(0, path.find('/')); }

}  // namespace patterns
