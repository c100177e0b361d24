// The part of standing.hpp that names states.
#include "history/standing.hpp"

#include <algorithm>
#include <array>

namespace quadrille::history {
namespace {

constexpr std::array<std::pair<State, std::string_view>, 5> state_names{{{State::running, "RUNNING"},
                                                                         {State::compensating, "COMPENSATING"},
                                                                         {State::completed, "COMPLETED"},
                                                                         {State::cancelled, "CANCELLED"},
                                                                         {State::stuck, "STUCK"}}};

}  // namespace

std::string_view name_of(State state) {
  return std::ranges::find(state_names, state, &std::pair<State, std::string_view>::first)->second;
}

std::string_view name_of(Pivot pivot) {
  switch (pivot) {
    case Pivot::open:
      return "open";
    case Pivot::passed:
      return "passed";
    case Pivot::refused:
      return "refused";
  }
  return "open";
}

std::optional<State> state_of(std::string_view name) {
  const auto found = std::ranges::find(state_names, name, &std::pair<State, std::string_view>::second);
  if (found == state_names.end()) return std::nullopt;
  return found->first;
}

}  // namespace quadrille::history
