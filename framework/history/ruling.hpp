#pragma once

#include "contract/model.hpp"
#include "core/scope.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace quadrille::history {

/// An event as the rules see it.
struct Fact {
  const contract::EventType* type = nullptr;
  const contract::Step* step = nullptr;  ///< null if several steps emit the type, and the event has no mark
  Scope scope{};
  std::uint32_t mark = 0;  ///< of its own run; 0 if the run needed none, or an earlier release recorded it
  std::string cause_id{};
  std::uint64_t version = 0;
  std::string payload{};  ///< only if Rules::needs_payload()
  std::string id{};       ///< only of a pending event
};

enum class Rule : std::uint8_t { none, first_wins, not_after_compensation, undoes_once, ends_once, stopped };

/// Where the wait for a notice stands.
enum class WaitState : std::uint8_t {
  open,
  open_after_failure,  ///< a failure has left it open, as for another card
  succeeded,
  ended,  ///< by a failure, a timeout, a cancellation or a later try
};

/// What the rules say about one run of a step. It points into the facts.
struct Ruling {
  Rule forbids = Rule::none;
  const Fact* because = nullptr;
  const Fact* end = nullptr;  ///< of a saga that the step can end too
  bool is_repeated = false;   ///< the compensation may concern an earlier run alone
  bool nothing_to_undo = false;
  std::vector<const Fact*> to_undo{};
  bool is_partial = false;     ///< only some of the steps or items that the trigger may stand for were done
  bool is_unassigned = false;  ///< an item of a fan-out undoes something, but no event is known to be this item's
  /// The step finishes another one, but the saga has gone on without its result. It runs, and a success is undone.
  bool is_late = false;
  WaitState wait = WaitState::open;          ///< of a step that finishes another one
  bool has_failed = false;                   ///< one of those two steps has recorded a failure for the wait
  std::vector<const Fact*> successes{};      ///< of that wait, the late ones too
  std::vector<const Fact*> to_withdraw{};    ///< of a compensation or a rival: the pending events without a result
  const Fact* may_have_postponed = nullptr;  ///< the compensation's own second choice has led straight back to it

  /// Why it is forbidden, as a clause.
  [[nodiscard]] std::string reason() const;
};

}  // namespace quadrille::history
