#pragma once

#include "contract/model.hpp"
#include "contract/undo_loops.hpp"
#include "core/scope.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

/// The four rules that keep a contract's promises: framework/docs/guides/steps.md. They are a pure function of one
/// participant's contract and of one saga's events on one aggregate.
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

/// What the rules say about one run of a step. It points into the facts.
struct Ruling {
  Rule forbids = Rule::none;
  const Fact* because = nullptr;
  const Fact* end = nullptr;  ///< of a saga that the step can end too
  bool is_repeated = false;   ///< older code may have meant its compensation for an earlier run alone
  bool nothing_to_undo = false;
  std::vector<const Fact*> to_undo{};
  bool is_partial = false;     ///< only some of the steps or items that the trigger may stand for were done
  bool is_unassigned = false;  ///< an item of a fan-out undoes something, but no event is known to be this item's
  /// The step finishes another one, but the saga has gone on without its result. It runs, and a success is undone.
  bool is_late = false;
  bool has_failed = false;          ///< its wait has a failure that leaves it open, so only a success is news
  const Fact* immediate = nullptr;  ///< of a step that finishes another one: the result that has made the wait needless
  std::vector<const Fact*> to_withdraw{};    ///< of a compensation or a rival: the pending events without a result
  const Fact* may_have_postponed = nullptr;  ///< the compensation's own second choice has led straight back to it

  /// Why it is forbidden, as a clause.
  [[nodiscard]] std::string reason() const;
};

/// Immutable and thread-safe. The model outlives it.
class Rules {
 public:
  /// `whole_file` has the other participants of its file, if `model` lacks them.
  Rules(const contract::Model& model, const contract::Participant& participant,
        const contract::Model* whole_file = nullptr);

  /// Empty for an event that no rule looks at.
  [[nodiscard]] std::optional<Fact> fact_of(const std::string& type, std::string_view trace_context) const;
  [[nodiscard]] bool needs_payload(const Fact& fact) const { return with_payload_.contains(fact.type); }
  /// False if no fact can change what judge() and mark() do.
  [[nodiscard]] bool need_facts(const contract::Step& step) const;

  /// `facts` are in the order of their stream, and `scope` is that of the step's trigger.
  [[nodiscard]] Ruling judge(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const;
  /// A compensation has undone one round of a loop, and the next round is on its way. A trigger from beside the loop
  /// then has nothing to undo instead of being forbidden, because only the compensation's event stops that round.
  [[nodiscard]] bool ends_loop(const contract::Step& step, const Ruling& ruling, const std::string& trigger) const;
  /// Whether the event of a forbidden run turns the saga both ways. Any other one may handle a late arrival on purpose.
  [[nodiscard]] bool contradicts(const contract::Step& step, const Ruling& ruling,
                                 const contract::EventType& event) const;
  /// Whether an event of this type settles the step's question.
  [[nodiscard]] bool decides(const std::string& event, const contract::Step& step) const {
    return plans_.at(&step).decisions.contains(model_.find_event(event));
  }
  /// Adds the run to the scope of its events, if later rulings have to know what it has led to.
  void mark(const contract::Step& step, Scope& scope, std::span<const Fact> facts) const;

  /// The steps that this one undoes, if they name their aggregate by another field.
  [[nodiscard]] const std::vector<const contract::Step*>& distant_steps(const contract::Step& step) const {
    return plans_.at(&step).distant;
  }
  /// A command outside all sagas competes with every saga of its aggregate. These are the events that win against it,
  /// or by which it wins against this step.
  [[nodiscard]] const std::set<const contract::EventType*>& decisions_of_any_saga(const contract::Step& step) const {
    return plans_.at(&step).of_any_saga;
  }

 private:
  using Types = std::set<const contract::EventType*>;
  struct Plan {
    std::string mark;  ///< empty if its runs need none
    Types emits;
    Types decisions;  ///< the events that settle its question
    Types of_any_saga;
    /// By a rival's timeout or an own decision: the events that open its wait again.
    std::map<const contract::EventType*, Types> reopened_by;
    const contract::Step* compensation = nullptr;
    std::vector<const contract::Step*> undoes;
    std::vector<const contract::Step*> distant;
    std::vector<const contract::Step*> stopped_by;
    std::set<std::string> ends;  ///< sagas
    contract::UndoLoop loop;
  };
  void plan_rivals(const contract::Step& step, Plan& plan) const;
  [[nodiscard]] bool is_by(const Fact& fact, const contract::Step& step) const;
  [[nodiscard]] bool has_led_to(const Fact& fact, const Scope& scope) const;
  [[nodiscard]] Ruling judge_race(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const;
  [[nodiscard]] Ruling judge_finish(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const;
  [[nodiscard]] std::vector<const Fact*> open_waits(const contract::Step& step, const Scope& scope,
                                                    std::span<const Fact> facts) const;
  [[nodiscard]] Ruling judge_compensation(const contract::Step& step, const Scope& scope,
                                          std::span<const Fact> facts) const;

  const contract::Model& model_;
  const contract::Participant& participant_;
  std::map<const contract::Step*, Plan> plans_;
  std::map<std::string, std::vector<const contract::Step*>> emitters_;  ///< of the events that the rules look at
  Types with_payload_;
};

}  // namespace quadrille::history
