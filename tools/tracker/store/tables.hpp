#pragma once

#include "postgres/pool.hpp"
#include "tracker/verdict/standing.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::tracker {

/// How far the broker's stream was read. A stream that was made anew has another time of creation and is read from its
/// beginning: events that are known change nothing.
struct Position {
  std::uint64_t sequence = 0;
  std::string stream_created;
  TimePoint published_at{};  ///< of the message at `sequence`; the epoch if unknown
  bool operator==(const Position&) const = default;
};

/// The name under which a saga's trace id is indexed beside its searchable fields. No field can have it.
inline constexpr const char* trace_field = "(trace)";

/// What counts of a saga's part for the totals.
struct Tallied {
  std::string saga;
  State state = State::running;
  std::string stuck_class;         ///< empty unless STUCK
  std::vector<std::string> steps;  ///< that it waits for
};
[[nodiscard]] Tallied tallied(const Standing& standing);

/// A saga as the tables have it.
struct Known {
  Trail trail;
  std::vector<Tallied> parts;
};

/// What one transaction changes.
/// Events of one kind.
struct Passed {
  std::uint64_t count = 0;
  TimePoint latest{};  ///< of them was recorded then

  void add(const Passed& more) {
    count += more.count;
    latest = std::max(latest, more.latest);
  }
  auto operator<=>(const Passed&) const = default;
};
using PassedByKind = std::map<std::pair<std::string, std::string>, Passed>;  ///< by traffic_key()

struct Change {
  std::vector<const Trail*> trails;  ///< that have grown
  std::vector<Standing> standings;   ///< of all parts of the sagas in `sagas`
  std::vector<std::string> sagas;    ///< ids; their parts are written anew
  std::map<std::string, std::vector<FieldValue>> fields;  ///< the searchable values of those sagas, by id
  std::vector<const Trail*> to_index;      ///< that are new, or whose searchable values or start have changed
  std::vector<const Trail*> with_actions;  ///< that have a new operator action
  PassedByKind passed;
  Position from;
  Position to;
};

/// The tables of one generation. One thread writes; see list.hpp for what readers ask.
class Tables {
 public:
  Tables(const postgres::PostgresSettings& settings, int generation);

  [[nodiscard]] Position position();
  [[nodiscard]] std::map<std::string, Known> load(const std::vector<std::string>& saga_ids);
  /// False, and nothing done, when the position is not `from` any more: somebody else writes these tables.
  [[nodiscard]] bool write(const Change& change);
  /// Sagas that are past their deadline and do not count as STUCK yet.
  [[nodiscard]] std::vector<std::string> overdue(TimePoint now, std::size_t limit);
  /// Ids after `after` of sagas that are not over, in their order.
  [[nodiscard]] std::vector<std::string> open_sagas(const std::string& after, std::size_t limit);
  /// Removes sagas that were over before `before`, at most `limit`; how many.
  std::size_t forget(TimePoint before, std::size_t limit);

  [[nodiscard]] postgres::Pool& pool() { return pool_; }
  [[nodiscard]] int generation() const { return generation_; }

 private:
  const int generation_;
  postgres::Pool pool_;
};

}  // namespace quadrille::tracker
