#pragma once

#include "quadrille/copy_by_name.hpp"
#include "quadrille/detail/field_sources.hpp"
#include "quadrille/detail/step_runtime.hpp"
#include "quadrille/error.hpp"
#include "quadrille/key_retention.hpp"
#include "quadrille/sql.hpp"
#include "quadrille/step_log.hpp"

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille {

/// The result of Step::already_recorded(), which converts to the result of any step.
struct AlreadyRecorded {
  template <class Outcome>
  operator Outcome() const {  // NOLINT(google-explicit-constructor): stands in for any outcome
    return Outcome{};
  }
};

/// What a step can do besides returning its events. Everything but an outside call commits together with those events,
/// or not at all. The object is valid while the step runs, and only on its thread. Any function may throw Error.
///
///     ChargeResult charge(const OrderPlaced& order, Step& step) override {
///       if (step.take("balance/" + order.account(), order.cents())) return quadrille::from<PaymentCharged>(order);
///       return step.refuse<PaymentDeclined>("payment declined");
///     }
class Step : protected detail::StepRuntime {
 public:
  ~Step() override = default;

  /// @name This run
  /// @{
  [[nodiscard]] virtual const std::string& saga_id() const = 0;
  /// The key of the aggregate.
  [[nodiscard]] virtual const std::string& key() const = 0;
  /// One time for the whole step, from the database's clock. Use it instead of your own clock, so that a replay decides
  /// the same. It stays the same in later attempts while a call() stands.
  [[nodiscard]] virtual std::chrono::system_clock::time_point now() const = 0;
  /// When the event that starts this run was recorded, also if a read model gets it years later. In a join, that is the
  /// event which arrived last. For a command or a timer it is now().
  [[nodiscard]] virtual std::chrono::system_clock::time_point trigger_time() const { return now(); }
  struct Round {
    std::uint32_t number = 1;
    bool last = false;  ///< the step has a `bound`, and `number` has reached its `max`
  };
  /// The round of the loop that this step bounds, or else of the innermost loop around it.
  [[nodiscard]] virtual Round round() const { return {}; }
  /// What the step's Reader has made of its command, so that the step need not ask the provider again. Throws
  /// Error(park) in a step without a reader.
  [[nodiscard]] const Meaning& meaning() const { return step_runner().meaning(); }

  /// The participant's log, with the ids of this run in each line.
  [[nodiscard]] StepLog log() const { return StepLog(step_runner()); }
  /// @}

  /// @name Results
  /// @{
  /// A failure event with its field `reason` set, and the fields of the same name from each source. If there are
  /// sources, they must provide its fields as for quadrille::from().
  template <class Event, FieldName... set_by_code, class... Sources>
  [[nodiscard]] static Event refuse(const std::string& reason, const Sources&... sources) {
    if constexpr (sizeof...(Sources) > 0) detail::require_sources<Event, detail::Copy<Sources...>, set_by_code...>();
    Event event;
    (detail::copy_with_member(sources, event), ...);
    event.set_reason(reason);
    return event;
  }
  /// No compensation follows a refusal. A step that has changed rows or resources and then refuses therefore calls one
  /// of these two first, or it is parked. A take(), a hold() and a give() beside a take() are undone without that.
  ///
  /// undo_changes() undoes the statements, the changes of resources and the holds of this run so far. Timers and calls
  /// stay as they are.
  void undo_changes() {
    if (step_runner().has_used_sql()) undo_sql();
    undo_resources();
  }
  /// The changes of this run commit although nothing will compensate them, as a fee by add() or a record of the
  /// refusal does. A refusal still undoes a take() and a hold().
  void keep_changes() { step_runner().keep_changes(); }
  /// Ends a command without an event, and undoes everything that it has done in the database. The client gets 422 with
  /// the reason. A step that an event or a timer starts has no client, so it returns refuse() instead.
  [[noreturn]] AlreadyRecorded refuse_command(const std::string& reason) const {
    if (!step_runner().runs_command())
      throw Error(Disposition::park, "only a command can call refuse_command; return a failure event for: " + reason,
                  ReasonClass::contract);
    throw Error(Disposition::park, reason);
  }
  /// Return this to record no event, for example for a repeated command.
  [[nodiscard]] virtual AlreadyRecorded already_recorded() = 0;
  /// @}

  /// @name Other systems
  /// @{
  /// Changes something in another system. `function` receives the call's idempotency key, a UUID, and returns nothing or
  /// a Recordable answer. It throws an Error if the provider has not applied the call, and Unknown if it may have.
  /// `request` identifies the call within the step, as in "charge 1900 EUR". It contains all that the provider acts
  /// on, and no secrets. A retry of the step and a replay get the stored answer instead of running `function`.
  /// A call whose result is unknown waits for an operator, unless `{.keeps_keys = 24h}` says how long it may be resent.
  template <class Function>
  auto call(std::string_view request, const Function& function, CallOptions options = {})
      -> decltype(function(std::string())) {
    return call({}, request, function, options);
  }
  /// The same with the name of the provider. While all calls to that provider fail with Error(retry) or Unknown, their
  /// steps wait for it and use no attempts.
  template <class Function>
  auto call(std::string_view provider, std::string_view request, const Function& function, CallOptions options = {})
      -> decltype(function(std::string())) {
    step_runner().before_call();
    return answer_of({.request = request, .provider = provider, .terms = {.keeps_keys = options.keeps_keys}}, function);
  }
  /// A call that is never sent twice, such as a mail. Returns false instead of throwing if its result is unknown.
  template <class Function>
  bool call_once(std::string_view request, const Function& function) {
    step_runner().before_call();
    return answer_of({.request = request, .terms = {.answer_if_lost = "0"}},
                     [&](const std::string& key) { return function(key), true; });
  }
  /// The calls that this run has made so far need no reversal, so a refusal does not list them for an operator.
  void needs_no_reversal() { step_runner().note_no_reversal(); }
  /// Asks another system for something that changes nothing there, such as a status. Every attempt of the step asks
  /// again. The answer is recorded for replay, so fetch a secret inside the function that needs it.
  template <class Function>
  [[nodiscard]] auto read(std::string_view request, const Function& function) -> decltype(function()) {
    return read({}, request, function);
  }
  /// The same with the name of the provider, as in call().
  template <class Function>
  [[nodiscard]] auto read(std::string_view provider, std::string_view request, const Function& function)
      -> decltype(function()) {
    return answer_of({.request = request, .is_read = true, .provider = provider},
                     [&](const std::string&) { return function(); });
  }
  /// @}

  /// @name Your own tables
  /// @{
  /// Runs a statement at once, with the parameters $1, $2 and so on: `query<std::string, int>("SELECT ...", id, true)`.
  /// An empty std::optional is NULL. See SqlType. Throws SqlError if PostgreSQL rejects the data.
  template <class... Columns, class... Parameters>
  std::vector<std::tuple<Columns...>> query(std::string_view statement, const Parameters&... parameters) {
    std::vector<std::tuple<Columns...>> rows;
    for (const auto& row : sql(statement, std::vector<std::string>{sql_detail::parameter(parameters)...}))
      rows.push_back(sql_detail::read_row<Columns...>(row, std::index_sequence_for<Columns...>()));
    return rows;
  }
  /// For a write whose result the step does not need. It is sent with the next query or with the commit, which saves a
  /// round trip. Its error cannot be caught, and fails the attempt.
  template <class... Parameters>
  void execute(std::string_view statement, const Parameters&... parameters) {
    write_sql(statement, std::vector<std::string>{sql_detail::parameter(parameters)...});
  }
  /// Like undo_changes(), but only for the statements.
  void undo_sql() { sql(detail::undo_sql_statement, {}); }
  using Row = std::vector<std::optional<std::string>>;
  /// Like query(), with text parameters and columns.
  virtual std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) = 0;
  /// @}

  /// @name Counted resources
  /// @{
  /// Takes `amount` of a resource, or returns false if less is free. A refusal of the step undoes it. A negative amount,
  /// or one beyond 63 bits, is an Error(park).
  template <std::integral Amount>
  [[nodiscard]] bool take(std::string_view resource, Amount amount) {
    return exchange_amount(resource, -checked_amount("take", resource, amount));
  }
  /// Adds `amount` to a resource. A refusal undoes it only if the step has taken something, or tries to afterwards.
  template <std::integral Amount>
  void give(std::string_view resource, Amount amount) {
    exchange_amount(resource, checked_amount("give", resource, amount));
  }
  /// Like give(), or like take() if `delta` is negative, but a refusal does not undo it by itself.
  [[nodiscard]] virtual bool add(std::string_view resource, std::int64_t delta) = 0;
  /// Reserves `amount` for this saga (a semantic lock), or returns false if less is free. The step must arm a timer,
  /// whose due time is the hold's expiry. A saga has one hold on a resource, so hold the sum of an order's lines. A
  /// later step may repeat the same amount; any other second hold is an Error(park).
  [[nodiscard]] virtual bool hold(std::string_view resource, std::int64_t amount) = 0;
  /// Gives back this saga's hold. Returns its amount, or 0 if there is none.
  virtual std::int64_t release(std::string_view resource) = 0;
  /// Consumes this saga's hold. Returns its amount, or 0 if there is none.
  virtual std::int64_t settle(std::string_view resource) = 0;
  /// @}

  /// @name Timers
  /// A delay is at most 100 years, so the largest value of any unit means "never".
  /// @{
  /// Replaces the contract's delay of a timer that this step arms. Any other timer is an Error(park).
  virtual void deadline(std::string_view timer_step, std::chrono::milliseconds after) = 0;
  template <std::integral Rep, class Period>
    requires std::ratio_greater_v<Period, std::milli>
  void deadline(std::string_view timer_step, std::chrono::duration<Rep, Period> after) {
    deadline(timer_step, detail::bounded_delay(after));
  }
  /// Makes this saga's armed timers of that step on this aggregate due `after` now. A step that arms the timer replaces
  /// them with its new one. A command outside of all sagas changes the aggregate's timers of any saga.
  void move_timer(std::string_view timer_step, std::chrono::milliseconds after) { set_timer(timer_step, after); }
  template <std::integral Rep, class Period>
    requires std::ratio_greater_v<Period, std::milli>
  void move_timer(std::string_view timer_step, std::chrono::duration<Rep, Period> after) {
    move_timer(timer_step, detail::bounded_delay(after));
  }
  /// Removes the same timers. A step that would arm the timer does not.
  void cancel_timer(std::string_view timer_step) { set_timer(timer_step, std::nullopt); }
  /// @}

 private:
  friend detail::StepRuntime& runtime_of(Step& step) { return step; }

  template <class Amount>
  static std::int64_t checked_amount(const char* function, std::string_view resource, Amount amount) {
    if (std::cmp_less(+amount, 0) || std::cmp_greater(+amount, std::numeric_limits<std::int64_t>::max()))
      throw Error(Disposition::park, std::string("cannot ") + function + " " + std::to_string(amount) + " of " +
                                         std::string(resource) + "; pass an amount from 0 to 2^63 - 1");
    return static_cast<std::int64_t>(amount);
  }

  bool exchange_amount(std::string_view resource, std::int64_t delta) {
    if (delta == 0) return true;
    const bool done = add(resource, delta);
    note_exchange();
    return done;
  }

  template <class Function>
  auto answer_of(detail::OutsideCall made, const Function& function) -> decltype(function(std::string())) {
    auto answer = detail::typed_call(function, [&](std::string type, detail::OutsideCall::Function encoding) {
      made.answer_type = std::move(type);
      made.function = std::move(encoding);
      run_call(made);
      return std::move(made.answer);
    });
    return static_cast<decltype(function(std::string()))>(std::move(answer).value());
  }
};

}  // namespace quadrille
