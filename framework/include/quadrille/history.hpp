#pragma once

#include "quadrille/error.hpp"
#include "quadrille/fields.hpp"

#include <cstddef>
#include <string>
#include <tuple>
#include <type_traits>

namespace quadrille {

/// @cond
namespace detail {
struct AbsentEvent : Error {
  explicit AbsentEvent(const std::string& name)
      : Error(Disposition::park,
              "the state has no event " + name + "; ask state.has<" + name + ">() before state.last()",
              ReasonClass::contract) {}
};
}  // namespace detail
/// @endcond

/// The default state of an aggregate: how often it has recorded each of its participant's events, and the last one of
/// each type. Its size does not grow with the stream.
template <class... Events>
class EventHistory {
 public:
  /// True if the aggregate has recorded any of these events.
  template <class... Wanted>
  [[nodiscard]] bool has() const {
    return ((count<Wanted>() > 0) || ...);
  }
  /// The last event of this type. Throws Error(park) if there is none, because its amounts would read as 0.
  template <class Event>
  [[nodiscard]] const Event& last() const {
    if (!has<Event>()) throw detail::AbsentEvent(std::string(Event::descriptor()->name()));
    return entry<Event>().event;
  }
  template <class Event>
  [[nodiscard]] std::size_t count() const {
    return entry<Event>().count;
  }
  /// True if the aggregate has recorded no event.
  [[nodiscard]] bool empty() const { return !has<Events...>(); }

  template <class Event>
  void apply(const Event& event) {
    auto& known = static_cast<Entry<Event>&>(entries_);
    known.event = event;
    ++known.count;
  }

  /// For the debugger: the count and the last event of each type that has occurred.
  void describe([[maybe_unused]] Fields& fields) const {
    ((has<Events>() ? static_cast<void>(fields.add(Events::descriptor()->name(), entry<Events>())) : void()), ...);
  }

 private:
  template <class Event>
  struct Entry {
    Event event;
    std::size_t count = 0;

    void describe(Fields& fields) const { fields.add("count", count).add("last", event); }
  };

  template <class Event>
  [[nodiscard]] const Entry<Event>& entry() const {
    constexpr bool is_own = (std::is_same_v<Event, Events> || ...);
    static_assert(is_own,
                  "the state has only the events that this participant emits: copy the values that you need from the "
                  "other participant's event into one of your own");
    if constexpr (is_own) {
      return static_cast<const Entry<Event>&>(entries_);
    } else {
      static const Entry<Event> none;  // spares the author a second error
      return none;
    }
  }

  /// A std::tuple would take much longer to compile.
  struct Entries : Entry<Events>... {};
  Entries entries_;
};

/// @cond
namespace detail {
template <class State>
inline constexpr bool is_own_state = true;
template <class... Events>
inline constexpr bool is_own_state<EventHistory<Events...>> = false;
}  // namespace detail
/// @endcond

}  // namespace quadrille
