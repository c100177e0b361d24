#pragma once

namespace quadrille::runtime {

/// What the runtime does for the base class of a participant. `steps::Name` gets all of it. A program on an older base
/// class was written without these rules and relies on their absence, so it gets none.
struct BaseClass {
  /// The four rules apply to every step. In an older class, a step's signature decides that.
  bool obeys_rules = false;
  /// A step that has made a call runs to its outcome before a step that would stop or compensate it. An older
  /// compensation may cancel the call by its key, or wait for its answer.
  bool finishes_callers = false;
  /// The answered calls of a query that throws NotYet are polls; see CallRecord::is_poll().
  bool renews_polls = false;
  /// The calls that a compensation misses or fails are listed for an operator. An older one gets the calls themselves.
  bool lists_unreversed_calls = false;
  /// A step may run only to be compared with an earlier success. An older class would keep the effects of that run.
  bool allows_comparison = false;
  /// A statement's error or a changed row may be found later, so that the step runs on in vain. Older code relies on
  /// getting each error at its statement.
  bool allows_late_errors = false;
  /// HTTP clients see the fields of the event that ends their saga. The author of an older class may have put into it
  /// what only the operators are meant to see.
  bool shows_end_events = false;

  [[nodiscard]] static BaseClass current() {
    return {.obeys_rules = true,
            .finishes_callers = true,
            .renews_polls = true,
            .lists_unreversed_calls = true,
            .allows_comparison = true,
            .allows_late_errors = true,
            .shows_end_events = true};
  }
  /// Its state machine takes the place of the rules.
  [[nodiscard]] static BaseClass current_orchestrator() { return {.shows_end_events = true}; }
  [[nodiscard]] static BaseClass older() { return {}; }
};

}  // namespace quadrille::runtime
