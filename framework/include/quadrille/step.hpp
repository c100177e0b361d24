#pragma once

#include "quadrille/copy_by_name.hpp"
#include "quadrille/recordable.hpp"
#include "quadrille/sql.hpp"
#include "quadrille/step_hooks.hpp"

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace quadrille {

namespace detail {
template <class Rep, class Period>
constexpr std::chrono::milliseconds bounded_delay(std::chrono::duration<Rep, Period> delay) {
  constexpr std::chrono::milliseconds longest = std::chrono::days(36'500);
  const std::chrono::duration<double, std::milli> exact = delay;
  if (exact > longest || exact < -longest) return exact > longest ? longest : -longest;
  return std::chrono::duration_cast<std::chrono::milliseconds>(delay);
}
}  // namespace detail

/// What a step returns that has nothing new to say: see Step::already_recorded().
struct AlreadyRecorded {
  template <class Outcome>
  operator Outcome() const {  // NOLINT(google-explicit-constructor): stands in for any outcome
    return Outcome{};
  }
};

/// What a step sees of the one transaction it runs in: the inbox claim, its events, their outbox entries, and
/// everything done through this object are committed together or not at all. Lives as long as the call of the step;
/// used by its thread. There is no publish function: what a step returns is what is said.
///
/// Any call may throw Error; let it pass.
class Step : public detail::StepHooks {
 public:
  /// The saga instance; set from its START event on.
  [[nodiscard]] const std::string& saga_id() const override = 0;
  /// Key of the aggregate this step decides for.
  [[nodiscard]] virtual const std::string& key() const = 0;
  /// One time for the whole step, by the clock of the participant's database: use it instead of a clock of your own, so
  /// that a replay decides the same. It stays the same in later attempts while a call() stands.
  [[nodiscard]] virtual std::chrono::system_clock::time_point now() const = 0;

  /// Changes something in another system. `function` receives the call's idempotency key, a UUID, and returns nothing or
  /// a Recordable answer. It throws an Error if the provider has not applied the call, and Unknown if it may have.
  /// `request` identifies the call within the step, as in "charge 1900 EUR". It contains all that the provider acts
  /// on, and no secrets. A retry of the step and a replay get the stored answer instead of running `function`.
  template <class Function>
  auto call(std::string_view request, const Function& function) -> decltype(function(std::string())) {
    return described_call(detail::CallKind::call, request, function);
  }
  /// Asks another system for something that changes nothing there, such as a status. Every attempt of the step asks
  /// again. The answer is recorded for replay, so fetch a secret inside the function that needs it.
  template <class Function>
  [[nodiscard]] auto read(std::string_view request, const Function& function) -> decltype(function()) {
    return described_call(detail::CallKind::read, request, [&](const std::string&) { return function(); });
  }
  /// The answered calls that a step of this participant, by its rpc name, has made for this saga and aggregate, oldest
  /// first. The step's compensation gets those that it has not reversed yet. The running step goes no further while
  /// the answer to one is missing.
  [[nodiscard]] std::vector<StandingCall> standing_calls(std::string_view step) const {
    std::vector<StandingCall> standing;
    for (auto& made : calls(step))
      if (made.answer) standing.push_back({std::move(made.key), std::move(made.request), std::move(*made.answer)});
    require_answers();
    return standing;
  }

  /// The key of the step's first outside call, or of the call in progress. Prefer call().
  [[nodiscard]] std::string idempotency_key() const override = 0;
  /// The older form of call(). Its keys are longer, it finds a changed request by its position, and it asks the
  /// provider again if the step throws after the answer.
  template <class Call>
  [[nodiscard]] auto outside(std::string_view request, const Call& call) -> decltype(call(std::string())) {
    return described_call(detail::CallKind::outside, request, call);
  }

  /// Like the other overload, for any type of answer. If the answer was not recorded, replay calls `recorded` to derive
  /// it from the Outcome that the step returned at the time.
  template <class Outcome, class Call, class Recorded>
  [[nodiscard]] auto outside(const Call& call, const Recorded& recorded) -> decltype(call(std::string())) {
    if constexpr (Recordable<decltype(call(std::string()))>) {
      if (auto answer = recorded_call(detail::CallKind::outside, {}, call, true)) return std::move(*answer);
    }
    if (const auto* outcome = recorded_outcome()) return recorded(dynamic_cast<const Outcome&>(*outcome));
    return unrecorded_call(call);
  }

  /// The older form of standing_calls(), which also returns calls without an answer. It waits only while one is resent.
  [[nodiscard]] std::vector<RecordedCall> calls(std::string_view step) const {
    admission().must_ask_for_calls = false;
    return find_calls(step);
  }

  /// The step's question has been settled before (a repetition, or another step came first): nothing is recorded and
  /// nothing is said. `return step.already_recorded();`
  [[nodiscard]] virtual AlreadyRecorded already_recorded() = 0;

  /// A failure event with its field `reason` set, and the fields of the same name from each source.
  template <class Event, class... Sources>
  [[nodiscard]] static Event refuse(const std::string& reason, const Sources&... sources) {
    Event event;
    (detail::copy_with_member(sources, event), ...);
    event.set_reason(reason);
    return event;
  }

  /// Takes `amount` of a counted resource; false when less is free. A refusal of the step undoes it. A negative amount,
  /// or one beyond 63 bits, is an Error(park).
  template <std::integral Amount>
  [[nodiscard]] bool take(std::string_view resource, Amount amount) {
    return exchange_amount(resource, -checked_amount("take", resource, amount));
  }
  /// Adds `amount` to a counted resource. A refusal undoes it only as part of an exchange: if the step has taken
  /// something, or tries to afterwards.
  template <std::integral Amount>
  void give(std::string_view resource, Amount amount) {
    exchange_amount(resource, checked_amount("give", resource, amount));
  }

  /// Sets a semantic lock on `amount` of a counted resource ("account/alice") for this saga; false when less is free.
  /// One statement, commutative with all others. A saga has one hold on a resource: a second one in a step is an
  /// Error(park), so hold the sum of an order's lines. In a later step the same amount is a repetition that holds no
  /// more, and another one an Error(park). Its time to live is that of the timer step this step arms in its contract
  /// (`timeout: { armed_by: ... }`); Error(park) when it arms none, for a hold nobody ends is a leak.
  [[nodiscard]] virtual bool hold(std::string_view resource, std::int64_t amount) = 0;
  /// Gives back what this saga holds of the resource; the amount, 0 when there is nothing (a repetition).
  virtual std::int64_t release(std::string_view resource) = 0;
  /// Takes what this saga holds of the resource for good; the amount, 0 when there is nothing (a repetition).
  virtual std::int64_t settle(std::string_view resource) = 0;
  /// Adds to (or, negative, takes from) what is free of the resource; false when less is free. Unlike take(), it stays
  /// in effect when the step refuses.
  [[nodiscard]] virtual bool add(std::string_view resource, std::int64_t delta) = 0;

  /// Sets when a timer step that this step arms will run, instead of after the time its contract says. Error(park) when
  /// this step does not arm it.
  virtual void deadline(std::string_view timer_step, std::chrono::milliseconds after) = 0;
  /// A delay is at most 100 years, so the largest value of any unit means "never".
  template <std::integral Rep, class Period>
  requires std::ratio_greater_v<Period, std::milli>
  void deadline(std::string_view timer_step, std::chrono::duration<Rep, Period> after) {
    deadline(timer_step, detail::bounded_delay(after));
  }

  /// A statement of the service's own (read models, tables of its domain), with parameters $1.. ; never splice values
  /// into the text. Rows of texts, absent for NULL.
  using Row = std::vector<std::optional<std::string>>;
  virtual std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) = 0;
  /// The same with typed parameters and columns: `query<std::string, std::optional<int>>("SELECT ...", id, true)`.
  /// An empty std::optional is NULL. See SqlType.
  template <class... Columns, class... Parameters>
  std::vector<std::tuple<Columns...>> query(std::string_view statement, const Parameters&... parameters) {
    std::vector<std::tuple<Columns...>> rows;
    for (const auto& row : sql(statement, std::vector<std::string>{sql_detail::parameter(parameters)...}))
      rows.push_back(sql_detail::read_row<Columns...>(row, std::index_sequence_for<Columns...>()));
    return rows;
  }

  struct Round {
    std::uint32_t number = 1;
    bool last = false;  ///< the step has a `bound`, and `number` has reached its `max`
  };
  /// The round of the loop that this step bounds, or else of the innermost loop around it.
  [[nodiscard]] virtual Round round() const { return {}; }

  /// Makes this saga's armed timers of that step on this aggregate due `after` now. A step that arms the timer replaces
  /// them with its new one. A command outside of all sagas changes the aggregate's timers of any saga.
  void move_timer(std::string_view timer_step, std::chrono::milliseconds after) { change_timer(timer_step, after); }
  template <std::integral Rep, class Period>
  requires std::ratio_greater_v<Period, std::milli>
  void move_timer(std::string_view timer_step, std::chrono::duration<Rep, Period> after) {
    move_timer(timer_step, detail::bounded_delay(after));
  }
  /// Removes the same timers. A step that would arm the timer does not.
  void cancel_timer(std::string_view timer_step) { change_timer(timer_step, std::nullopt); }

 private:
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
    note_exchange({});
    return done;
  }

  template <class Call>
  auto described_call(detail::CallKind kind, std::string_view request, const Call& call) -> decltype(call(std::string())) {
    using Answer = decltype(call(std::string()));
    static_assert(std::is_void_v<Answer> || Recordable<Answer>,
                  "an outside call returns nothing, a std::string, a number, a bool or a Protobuf message");
    if constexpr (std::is_void_v<Answer>) {
      const auto answered = [&](std::string call_key) {
        call(std::move(call_key));
        return std::string();
      };
      recorded_call(kind, request, answered, false);
    } else if constexpr (Recordable<Answer>) {
      return recorded_call(kind, request, call, false).value();
    }
  }

  template <class Call>
  auto recorded_call(detail::CallKind kind, std::string_view request, const Call& call, bool can_derive)
      -> std::optional<decltype(call(std::string()))> {
    using Answer = decltype(call(std::string()));
    if (admission().must_ask_for_calls && kind != detail::CallKind::read) throw detail::Admission::IgnoresCalls();
    prepare_call(kind, detail::answer_type<Answer>());
    std::optional<Answer> answer;
    const auto bytes = call_outside(
        request, [&](std::string call_key) { return detail::encode_answer(answer.emplace(call(std::move(call_key)))); },
        can_derive);
    if (!answer && bytes) answer = detail::decode_answer<Answer>(*bytes);
    return answer;
  }

  template <class Call>
  auto unrecorded_call(const Call& call) -> decltype(call(std::string())) {
    using Answer = decltype(call(std::string()));
    if (admission().must_ask_for_calls) throw detail::Admission::IgnoresCalls();
    if constexpr (std::is_void_v<Answer>) {
      call_unrecorded([&](std::string call_key) { call(std::move(call_key)); });
    } else if constexpr (std::is_move_constructible_v<Answer>) {
      struct Held {
        Answer answer;
      };
      std::optional<Held> held;
      call_unrecorded([&](std::string call_key) { held.emplace(Held{call(std::move(call_key))}); });
      return std::forward<Answer>(held.value().answer);
    } else {
      return call(idempotency_key());
    }
  }
};

}  // namespace quadrille
