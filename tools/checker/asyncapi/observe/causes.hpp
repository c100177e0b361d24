#pragma once

#include "core/clock.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace quadrille::observe {

/// A message of a saga. Types are numbered from 0.
struct Occurrence {
  std::size_t type = 0;
  TimePoint at = {};
  std::size_t id = 0;     ///< a hash of its id; 0 without one
  std::size_t cause = 0;  ///< the same for its causation id
};

[[nodiscard]] inline std::size_t hash_of_id(const std::string& id) {
  return id.empty() ? 0 : std::hash<std::string>()(id);
}

/// The messages with one correlation id, oldest first. There is at least one.
struct SagaRun {
  std::string key;
  std::vector<Occurrence> messages;
};

/// An earlier and a later type.
using TypePair = std::pair<std::size_t, std::size_t>;

/// What the sender of the later type has to do with the earlier type. A higher value is stronger evidence of a cause.
enum class Evidence { none, sent, consumed };

/// Learns from examples which types run side by side, and so which earlier message has led to a later one.
class CauseFinder {
 public:
  CauseFinder(std::span<const SagaRun> examples, std::size_t types, const std::map<TypePair, Evidence>& evidence);

  /// False for a run whose beginning seems to be missing.
  [[nodiscard]] bool begins_normally(const SagaRun& run) const { return starts_[run.messages.front().type]; }
  /// The places of the direct causes of each message. The latest comes first; the others are the inputs of a join.
  [[nodiscard]] std::vector<std::vector<std::size_t>> causes_in(const SagaRun& run) const;
  /// The longest time that an example has waited after a message of this type.
  [[nodiscard]] TimePoint::duration longest_wait(std::size_t type) const { return longest_waits_[type]; }

 private:
  struct Relation {
    Evidence evidence = Evidence::none;
    bool precedes = false;      ///< in some example, within one round of a loop
    bool side_by_side = false;  ///< the earlier type does not cause the later one
    std::ptrdiff_t lead = 0;    ///< the most by which the earlier type has come more often, at any point of an example
    bool lags = false;          ///< the later type comes once for each of the earlier, at times in a later round
    std::size_t triggers = 0;   ///< how often it is the latest cause
  };
  using Runs = std::vector<const SagaRun*>;

  [[nodiscard]] std::size_t place_of(std::size_t earlier, std::size_t later) const { return earlier * types_ + later; }
  [[nodiscard]] const Relation& relation(const SagaRun& run, std::size_t earlier, std::size_t later) const;
  [[nodiscard]] std::vector<std::size_t> candidates(const SagaRun& run, std::size_t place) const;
  void note_order(const SagaRun& run);
  void separate_by_order();
  void count_triggers(const Runs& runs);
  [[nodiscard]] bool separate_by_timing(const Runs& runs);
  [[nodiscard]] bool separate_coincidences(const Runs& runs);

  std::size_t types_;
  std::vector<Relation> relations_;
  std::vector<std::size_t> occurrences_;
  std::vector<bool> starts_;
  std::vector<TimePoint::duration> longest_waits_;
};

}  // namespace quadrille::observe
