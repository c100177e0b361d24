#include "replay/cases/sharing.hpp"

#include <algorithm>
#include <list>
#include <ranges>
#include <string_view>

namespace quadrille::cases {
namespace {

struct SagaTouch {
  std::size_t saga = 0;
  const Touch* touch = nullptr;
};

struct SagaInfluence {
  std::size_t saga = 0;
  TimePoint at;
};

/// Two takes that were both granted are granted in either order, and so on.
bool commute(Use one, Use other) {
  const bool is_commutative =
      one == Use::granted_take || one == Use::refused_take || one == Use::give || one == Use::query;
  return (one == other && is_commutative) || one == Use::new_statement || other == Use::new_statement;
}

class SharingDoubts {
 public:
  explicit SharingDoubts(const std::vector<SharingSaga>& sagas) : sagas_(sagas), doubts_(sagas.size()) {
    for (std::size_t saga = 0; saga < sagas.size(); ++saga) {
      const auto& footprint = sagas[saga].footprint;
      for (const auto& touch : footprint.touches) touches_[touch.subject].push_back({saga, &touch});
      for (const auto& one : footprint.influences)
        influences_[{one.subject, one.on}].emplace(one.earliest, SagaInfluence{saga, one.at});
      unknown_from_.push_back(sagas[saga].unknown_from);
    }
  }

  std::vector<std::string> find() && {
    for (auto& [subject, touches] : touches_) {
      std::ranges::stable_sort(touches, {}, [](const SagaTouch& one) { return one.touch->earliest; });
      for (const auto& one : touches) doubt_if_influenced(one);
      doubt_first_race(touches);
    }
    if (sagas_.empty()) return {};
    // The first unknown saga puts all others in doubt, and the second one the first.
    const auto first = earliest_unknown();
    doubt_all_after(first);
    unknown_from_[first] = TimePoint::max();
    doubt_all_after(earliest_unknown());
    return std::move(doubts_);
  }

 private:
  void doubt(std::size_t saga, TimePoint from, std::string why) {
    unknown_from_[saga] = std::min(unknown_from_[saga], from);
    if (doubts_[saga].empty()) doubts_[saga] = std::move(why);
  }

  void doubt_if_influenced(const SagaTouch& one) {
    const auto& touch = *one.touch;
    const auto influences = influences_.find({touch.subject, touch.use});
    if (influences == influences_.end()) return;
    // The engine has played the saga on its own changes to tables, but it knows no balance.
    const bool is_take = touch.use == Use::granted_take || touch.use == Use::refused_take;
    for (const auto& [earliest, influence] : influences->second) {
      if (earliest > touch.latest) return;
      if (influence.saga != one.saga)
        return doubt(one.saga, std::max(earliest, touch.earliest), influence_text(touch, influence.saga));
      if (is_take && touch.at > influence.at)
        return doubt(one.saga, touch.earliest, "it uses " + touch.name() + " after it has changed that differently");
    }
  }

  [[nodiscard]] std::string influence_text(const Touch& touch, std::size_t saga) const {
    if (touch.use == Use::new_statement)
      return "saga " + sagas_[saga].key + " has written to " + touch.name() +
             ", and a new statement of this one has not seen those rows";
    return "saga " + sagas_[saga].key + " now changes " + touch.name() + " differently, and this one depends on that";
  }

  /// `touches` have one subject, and are sorted by their earliest times.
  void doubt_first_race(const std::vector<SagaTouch>& touches) {
    std::map<std::pair<Use, bool>, std::list<SagaTouch>> begun;  // by use, and by whether they are off schedule
    for (const auto& one : touches) {
      const auto& touch = *one.touch;
      for (auto& [kind, others] : begun) {
        const bool has_recorded_order = !kind.second && !touch.is_off_schedule;
        if (has_recorded_order || commute(kind.first, touch.use)) continue;
        others.remove_if([&](const SagaTouch& other) { return other.touch->latest < touch.earliest; });
        const auto rival = std::ranges::find_if(others, [&](const SagaTouch& other) { return other.saga != one.saga; });
        if (rival == others.end()) continue;
        for (const auto& [saga, other] : {std::pair{one.saga, rival->saga}, {rival->saga, one.saga}})
          doubt(saga, touch.earliest, "it races with saga " + sagas_[other].key + " for " + touch.name());
        return;
      }
      begun[{touch.use, touch.is_off_schedule}].push_back(one);
    }
  }

  [[nodiscard]] std::size_t earliest_unknown() const {
    return static_cast<std::size_t>(std::ranges::min_element(unknown_from_) - unknown_from_.begin());
  }

  void doubt_all_after(std::size_t unknown) {
    const auto from = unknown_from_[unknown];
    // Aggregates come last, because a resource or a table is the more likely connection.
    for (const auto& touches : touches_ | std::views::values | std::views::reverse) {
      const auto is_of_first_user = [&](const SagaTouch& one) { return one.saga == touches.front().saga; };
      const bool has_one_user = std::ranges::all_of(touches, is_of_first_user);
      for (const auto& [saga, touch] : touches) {
        const bool is_independent = touch->use == Use::give || (touch->use == Use::own_aggregate && has_one_user);
        if (is_independent || touch->latest < from || saga == unknown) continue;
        doubt(saga, std::max(from, touch->earliest),
              "it uses " + touch->name() + " after the course of saga " + sagas_[unknown].key + " has become unknown");
      }
    }
  }

  const std::vector<SharingSaga>& sagas_;
  std::vector<std::string> doubts_;
  std::map<std::string_view, std::vector<SagaTouch>> touches_;  ///< by subject
  std::map<std::pair<std::string_view, Use>, std::multimap<TimePoint, SagaInfluence>> influences_;
  std::vector<TimePoint> unknown_from_;  ///< by saga
};

}  // namespace

std::vector<std::string> doubts_from_sharing(const std::vector<SharingSaga>& sagas) {
  return SharingDoubts(sagas).find();
}

}  // namespace quadrille::cases
