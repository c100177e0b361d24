#pragma once

#include "core/event.hpp"
#include "history/cancellation.hpp"
#include "history/violations.hpp"
#include "quadrille/error.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Where a saga stands, told from its events and the contracts alone: the same events give the same answer in whatever
/// order they came.
namespace quadrille::history {

/// Stored: never renumber.
enum class State { running = 1, compensating = 2, completed = 3, cancelled = 4, stuck = 5 };
[[nodiscard]] std::string_view name_of(State state);  ///< RUNNING
[[nodiscard]] std::optional<State> state_of(std::string_view name);
[[nodiscard]] inline bool is_over(State state) { return state == State::completed || state == State::cancelled; }

/// A step that has heard an event and not answered it.
struct WaitedStep {
  std::string step;  ///< payment.Authorize
  std::string event_id;
  TimePoint since{};
  auto operator<=>(const WaitedStep&) const = default;
};

/// A timer that a step has armed; whether it still is, only its owner knows.
struct ArmedTimer {
  std::string step;
  TimePoint due_at{};
};

/// Why a saga does not go on by itself. Without a message: past its deadline, or an event says so.
struct StuckReason {
  std::string participant;
  std::string message_id;  ///< what `quadrille parked` calls it; empty where no message waits
  std::string timer;       ///< the timer step that fails; empty where it is none
  std::string step;        ///< payment.Capture
  ReasonClass reason_class = ReasonClass::technical;
  std::string error;
  std::uint32_t attempts = 0;
  bool parked = false;     ///< nobody tries it again
  bool discarded = false;  ///< by a person: the step will not run for this message, and nothing else has happened yet
  TimePoint since{};
  std::string behind{};  ///< the other saga, if the message is that one's and this saga's event waits behind it
};

/// A stuck message. Its participant handles no later event of that stream, whichever saga it belongs to.
struct Holdup {
  std::string saga_id;
  StreamName stream;
  std::uint64_t version = 0;
  StuckReason reason;
};

/// One line of the compensation ledger: what was done and how it was undone.
struct LedgerEntry {
  std::string step;
  std::string event;  ///< short name of what it said
  TimePoint done_at{};
  std::string compensation;
  std::string undone_by;  ///< id of the event that proves it; empty: none
  TimePoint undone_at{};
  bool is_late = false;  ///< a success after its wait, which is owed however the saga ends
};

/// A business no that turned the saga round.
struct Failure {
  std::string participant;
  std::string event;  ///< short name
  std::string event_id;
};

/// What a person did to it.
struct Act {
  TimePoint at{};
  std::string who;
  std::string act;
  std::string why;
  std::string participant;
  std::string message_id;
};

/// What the step decided after which nothing is undone any more.
enum class Pivot { open, passed, refused };
[[nodiscard]] std::string_view name_of(Pivot pivot);  ///< open

struct Standing {
  std::string saga_id;
  int part = 0;      ///< a saga whose end begins another one goes on under the same id: 0, 1, ...
  std::string saga;  ///< its type; empty while no known contract says what it is
  std::string key;   ///< of the aggregate that began it: the business key
  State state = State::running;
  TimePoint started_at{};
  TimePoint latest_at{};
  std::optional<TimePoint> ended_at;
  std::string end_event_id;  ///< of its first END event
  std::optional<TimePoint> deadline_at;
  std::vector<WaitedStep> waiting;  ///< by step
  std::vector<ArmedTimer> timers;   ///< by due time
  std::vector<StuckReason> stuck;   ///< oldest first
  std::vector<LedgerEntry> ledger;
  bool undoing = false;  ///< what the ledger has not proven is owed
  Pivot pivot = Pivot::open;
  bool resolved = false;  ///< a person has said how it ended
  std::optional<Failure> failure;
  std::optional<Cancellation> cancellation;
  std::vector<std::string> remaining;  ///< steps on the ways still open, waiting ones not among them
  std::vector<Act> acts;
  std::vector<Violation> violations;     ///< the errors, each once; a compensation that is still owed is none
  State nominal_state = State::running;  ///< without regard to the violations

  /// Compensations that are owed, by name.
  [[nodiscard]] std::vector<std::string> owed() const;
  [[nodiscard]] bool owes(const LedgerEntry& entry) const {
    return (undoing || entry.is_late) && entry.undone_by.empty();
  }
};

/// One standing for each part, at least one. `events` are those of one saga id, at least one, in any order; only the
/// framework's own need a payload. `declared` may be null. `now` decides only what is past its deadline. `holdups` may
/// be of any sagas.
[[nodiscard]] std::vector<Standing> standings(const Declared* declared, std::vector<Event> events, TimePoint now,
                                              std::span<const Holdup> holdups = {});

/// How an instance has ended, as in standings(); `running` if it has not.
[[nodiscard]] State state_of(const Declared& declared, const Instances& instances, const Instance& instance);
/// The state in which an operator has ended the saga by this act.
[[nodiscard]] std::optional<State> resolved_state(const Act& act);

/// The part that stands for the saga id: the first that is stuck, else the first that has ended, else the first.
[[nodiscard]] const Standing& leading_part(const std::vector<Standing>& parts);

}  // namespace quadrille::history
