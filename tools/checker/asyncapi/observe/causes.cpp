#include "checker/asyncapi/observe/causes.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

namespace quadrille::observe {
namespace {

/// The times of three messages in a row: `gap` lies between the first two, and `delay` between the last two.
class Timing {
 public:
  void add(double gap, double delay) {
    const double gap_offset = gap - mean_gap_;
    const double delay_offset = delay - mean_delay_;
    ++count_;
    mean_gap_ += gap_offset / count_;
    mean_delay_ += delay_offset / count_;
    gap_squares_ += gap_offset * (gap - mean_gap_);
    delay_squares_ += delay_offset * (delay - mean_delay_);
    products_ += gap_offset * (delay - mean_delay_);
  }

  /// An effect waits for a late cause. If the third message does not wait for the second, each longer gap shortens its
  /// delay by as much.
  [[nodiscard]] bool ignores_the_second() const {
    constexpr double standard_errors = 4;
    return gap_squares_ + 2 * products_ < 0 &&
           -products_ * std::sqrt(count_) > standard_errors * std::sqrt(gap_squares_ * delay_squares_);
  }

 private:
  double count_ = 0;
  double mean_gap_ = 0;
  double mean_delay_ = 0;
  double gap_squares_ = 0;
  double delay_squares_ = 0;
  double products_ = 0;
};

}  // namespace

CauseFinder::CauseFinder(std::span<const SagaRun> examples, std::size_t types,
                         const std::map<TypePair, Evidence>& evidence)
    : types_(types), relations_(types * types), occurrences_(types), starts_(types), longest_waits_(types) {
  for (const auto& [pair, kind] : evidence) relations_[place_of(pair.first, pair.second)].evidence = kind;
  std::vector<std::size_t> beginning(types);
  std::vector<std::size_t> containing(types);
  for (const auto& run : examples) {
    ++beginning[run.messages.front().type];
    std::set<std::size_t> seen;
    for (const auto& message : run.messages) containing[message.type] += seen.insert(message.type).second ? 1U : 0U;
  }
  for (std::size_t type = 0; type < types; ++type) starts_[type] = 4 * beginning[type] >= containing[type];
  Runs runs;
  for (const auto& run : examples)
    if (begins_normally(run)) runs.push_back(&run);
  for (const auto* run : runs) note_order(*run);
  separate_by_order();
  // Each round can uncover the next message of a parallel branch.
  constexpr int max_rounds = 12;
  count_triggers(runs);
  for (int round = 0; round < max_rounds && (separate_by_timing(runs) || separate_coincidences(runs)); ++round)
    count_triggers(runs);
}

const CauseFinder::Relation& CauseFinder::relation(const SagaRun& run, std::size_t earlier, std::size_t later) const {
  return relations_[place_of(run.messages[earlier].type, run.messages[later].type)];
}

/// A loop also shows two types in both orders. So a repeated type cuts out the round that it closes, and order counts
/// only within such a round, or within what is left.
void CauseFinder::note_order(const SagaRun& run) {
  std::vector<std::size_t> path;
  const auto cut_from = [&](std::size_t first) {
    const auto round = std::ranges::lower_bound(path, first);
    for (auto earlier = round; earlier != path.end(); ++earlier)
      for (auto later = earlier + 1; later != path.end(); ++later)
        relations_[place_of(run.messages[*earlier].type, run.messages[*later].type)].precedes = true;
    path.erase(round, path.end());
  };
  std::map<std::size_t, std::size_t> latest;
  std::vector<std::ptrdiff_t> counts(types_);
  for (std::size_t place = 0; place < run.messages.size(); ++place) {
    const auto type = run.messages[place].type;
    ++occurrences_[type];
    ++counts[type];
    for (std::size_t other = 0; other < types_; ++other) {
      auto& lead = relations_[place_of(type, other)].lead;
      lead = std::max(lead, counts[type] - counts[other]);
    }
    if (const auto previous = latest.find(type); previous != latest.end()) {
      cut_from(previous->second + 1);
      std::erase(path, previous->second);
    }
    path.push_back(latest[type] = place);
  }
  cut_from(0);
}

/// Types that occur in both orders run side by side. A side branch in a loop shows in the counts instead: it comes once
/// in each round, but the next round can begin without it. Neither it nor its effects then continue the loop.
void CauseFinder::separate_by_order() {
  for (std::size_t one = 0; one < types_; ++one)
    for (std::size_t other = 0; other < types_; ++other) {
      auto& known = relations_[place_of(one, other)];
      const auto& reverse = relations_[place_of(other, one)];
      known.side_by_side |= known.precedes && reverse.precedes;
      // A few sagas may still wait for their last message.
      known.lags = known.lead > 1 && reverse.lead == 0 && 20 * occurrences_[other] >= 19 * occurrences_[one];
      for (std::size_t effect = 0; known.lags && effect < types_; ++effect)
        if (relations_[place_of(effect, other)].lead == 0)
          relations_[place_of(effect, one)].side_by_side = relations_[place_of(effect, other)].side_by_side = true;
    }
}

/// The earlier messages that can have caused one, latest first. Only those with the strongest evidence count.
std::vector<std::size_t> CauseFinder::candidates(const SagaRun& run, std::size_t place) const {
  const auto cause = run.messages[place].cause;
  const auto round_of = [&](std::size_t at) {
    return std::ranges::count(std::span(run.messages).first(at), run.messages[at].type, &Occurrence::type);
  };
  std::vector<std::size_t> found;
  auto strongest = Evidence::none;
  for (auto earlier = place; earlier-- > 0;) {
    if (cause != 0 && run.messages[earlier].id == cause) return {earlier};
    const auto& known = relation(run, earlier, place);
    if (known.side_by_side || known.evidence < strongest) continue;
    if (known.lags && round_of(earlier) > round_of(place)) continue;
    if (std::exchange(strongest, known.evidence) < known.evidence) found.clear();
    found.push_back(earlier);
  }
  return found;
}

void CauseFinder::count_triggers(const Runs& runs) {
  for (auto& known : relations_) known.triggers = 0;
  std::ranges::fill(longest_waits_, TimePoint::duration());
  for (const auto* run : runs)
    for (std::size_t place = 1; place < run->messages.size(); ++place) {
      const auto found = candidates(*run, place);
      if (found.empty()) continue;
      const auto& trigger = run->messages[found.front()];
      ++relations_[place_of(trigger.type, run->messages[place].type)].triggers;
      longest_waits_[trigger.type] = std::max(longest_waits_[trigger.type], run->messages[place].at - trigger.at);
    }
}

/// Finds a fast branch that always comes before a slow one. Returns whether it has found any.
bool CauseFinder::separate_by_timing(const Runs& runs) {
  std::map<std::size_t, Timing> timings;
  for (const auto* run : runs)
    for (std::size_t place = 2; place < run->messages.size(); ++place) {
      const auto found = candidates(*run, place);
      if (found.size() < 2) continue;
      const auto& second = run->messages[found[0]];
      const auto& third = run->messages[place];
      timings[place_of(second.type, third.type)].add(
          static_cast<double>((second.at - run->messages[found[1]].at).count()),
          static_cast<double>((third.at - second.at).count()));
    }
  std::erase_if(timings, [](const auto& entry) { return !entry.second.ignores_the_second(); });
  for (const auto& [place, timing] : timings) relations_[place].side_by_side = true;
  return !timings.empty();
}

/// A message of a parallel branch now and then lands right before one that has a more usual cause.
bool CauseFinder::separate_coincidences(const Runs& runs) {
  std::vector<bool> is_parallel(types_);
  for (std::size_t place = 0; place < relations_.size(); ++place)
    if (relations_[place].side_by_side) is_parallel[place / types_] = true;
  std::map<TypePair, std::size_t> explained;
  for (const auto* run : runs)
    for (std::size_t place = 2; place < run->messages.size(); ++place) {
      const auto found = candidates(*run, place);
      const auto is_more_usual = [&](std::size_t other) {
        return relation(*run, other, place).triggers > relation(*run, found.front(), place).triggers;
      };
      if (std::ranges::any_of(found, is_more_usual))
        ++explained[{run->messages[found.front()].type, run->messages[place].type}];
    }
  bool has_found = false;
  for (const auto& [pair, count] : explained) {
    auto& known = relations_[place_of(pair.first, pair.second)];
    const bool is_rare = 10 * known.triggers < occurrences_[pair.first] && 10 * count >= 9 * known.triggers;
    if (is_rare && known.evidence != Evidence::consumed && (is_parallel[pair.first] || is_parallel[pair.second]))
      has_found = known.side_by_side = true;
  }
  return has_found;
}

std::vector<std::vector<std::size_t>> CauseFinder::causes_in(const SagaRun& run) const {
  std::vector<std::vector<std::size_t>> causes(run.messages.size());
  std::vector<std::size_t> first_of_round(types_);
  for (std::size_t place = 0; place < causes.size(); ++place) {
    auto& own = causes[place];
    std::vector<bool> is_indirect(place);
    const auto oldest = std::exchange(first_of_round[run.messages[place].type], place + 1);
    for (const auto earlier : candidates(run, place)) {
      const auto is_beside = [&](std::size_t chosen) { return relation(run, earlier, chosen).side_by_side; };
      const bool joins = earlier >= oldest && !is_indirect[earlier] && relation(run, earlier, place).triggers > 0;
      if (!own.empty() && !(joins && std::ranges::all_of(own, is_beside))) continue;
      own.push_back(earlier);
      for (auto at = earlier; !causes[at].empty(); at = causes[at].front()) is_indirect[causes[at].front()] = true;
    }
  }
  return causes;
}

}  // namespace quadrille::observe
