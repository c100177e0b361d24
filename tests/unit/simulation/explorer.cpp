#include "unit/simulation/explorer.hpp"

#include "contract/model.hpp"
#include "core/random.hpp"
#include "core/subject.hpp"
#include "runtime/dispatch/dispatcher.hpp"
#include "scaffold/coverage/report.hpp"
#include "unit/simulation/stage.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <exception>
#include <functional>
#include <optional>
#include <sstream>
#include <unordered_map>
#include <utility>

namespace simulation {
namespace {

using namespace quadrille;
using Loop = quadrille::testing::World::Loop;

constexpr std::int64_t a_moment = 1;
constexpr std::int64_t past_the_leases = 20'000;
constexpr std::int64_t past_the_timers = 1'200'000;

/// What has happened so far, but for the order of what cannot influence each other: each participant's own past, and
/// what others had published when it heard something.
class Past {
 public:
  explicit Past(const Cast& cast) {
    for (std::size_t i = 0; i < participants; ++i)
      for (std::size_t other = 0; other < participants; ++other)
        hears_[i][other] = std::ranges::count(cast.roles[i].part.declared().hears, cast.roles[other].part.name()) > 0;
  }

  void add_step(const Decision& step, TimePoint now) {
    const auto who = step.who / instances_of_each;
    auto& own = own_[who];
    add_to(own, disturbance_);
    add_to(own, std::hash<std::string>()(step.text()));
    add_to(own, static_cast<std::size_t>(now.time_since_epoch().count()));
    if (step.what == static_cast<std::size_t>(Loop::relay)) published_[who] = own;
    if (step.what == static_cast<std::size_t>(Loop::dispatcher))
      for (std::size_t other = 0; other < participants; ++other)
        if (hears_[who][other]) add_to(own, published_[other]);
    disturbance_ = 0;
  }
  /// It belongs to the next step.
  void disturb(const Decision& disturbance) { add_to(disturbance_, std::hash<std::string>()(disturbance.text())); }
  /// While somebody was frozen in the middle of a step, all others went on.
  void all_went_on() {
    const auto now = value({});
    own_.fill(now);
    published_.fill(now);
  }
  [[nodiscard]] std::size_t value(TimePoint now) const {
    auto all = static_cast<std::size_t>(now.time_since_epoch().count());
    for (const auto own : own_) add_to(all, own);
    return all;
  }

 private:
  static void add_to(std::size_t& hash, std::size_t value) {
    hash ^= value + 0x9e3779b97f4a7c15 + (hash << 6U) + (hash >> 2U);
  }

  std::array<std::array<bool, participants>, participants> hears_{};
  std::array<std::size_t, participants> own_{};
  std::array<std::size_t, participants> published_{};
  std::size_t disturbance_ = 0;
};

class Explorer {
 public:
  Explorer(Cast& cast, Flaw flaw) : cast_(cast), flaw_(flaw) {
    std::vector<const google::protobuf::FileDescriptor*> files;
    for (const auto& role : cast.roles) files.push_back(role.part.participant().contract().file());
    result_.branches = coverage::branches_of(contract::read(files).model);
  }

  Exploration explore(const std::vector<Decision>& orders, std::size_t depth) {
    for (const auto& order : orders) paths_.push_back({{order}, depth});
    while (!paths_.empty() && result_.findings.empty()) {
      auto path = std::move(paths_.back());
      paths_.pop_back();
      run(std::move(path));
    }
    return std::move(result_);
  }

 private:
  struct Path {
    Schedule schedule;
    std::size_t left = 0;  ///< differences that may still come
  };

  void run(Path path) {
    const SeededRandom random(exploration_seed);
    Stage stage(cast_, flaw_, exploration_seed);
    Past past(cast_);
    try {
      for (const auto& decision : path.schedule) perform(stage, past, decision);
      if (!go_on(stage, past, path)) return;
      stage.come_to_rest();
    } catch (const std::exception& error) {
      stage.history().find(error.what());
    }
    end(stage, path);
  }

  /// Until nothing is left to do. False: another has gone on from there.
  bool go_on(Stage& stage, Past& past, Path& path) {
    constexpr std::size_t patience = 10'000;
    while (stage.history().findings.empty()) {
      if (path.schedule.size() > patience) stage.history().find("does not become idle");
      const auto disturbed = !stage.all_came_to_pass();
      const auto steps = possible(stage);
      const auto next = steps.empty() ? wait_until(stage, stage.next_moment()) : steps.front();
      if (!next) return true;
      if (path.left > 0 && !disturbed) differ(stage, path, steps);
      perform(stage, past, *next);
      path.schedule.push_back(*next);
      if (!stage.all_came_to_pass()) return false;  // what does not hit the step leaves it as it is without
      if (disturbed) note_disturbance(path.schedule);
      const auto [seen, first] = left_at_.try_emplace(past.value(stage.clock().now()), path.left);
      if (!first && seen->second >= path.left) {
        ++result_.known;
        return false;
      }
      seen->second = path.left;
    }
    return true;
  }

  static void perform(Stage& stage, Past& past, const Decision& decision) {
    const auto before = stage.clock().now();
    stage.perform(decision);
    if (decision.act == Act::step)
      past.add_step(decision, before);
    else if (decision.act != Act::wait)
      past.disturb(decision);
    if (decision.act == Act::step && stage.clock().now() != before) past.all_went_on();
  }

  /// A step for each loop of each participant that has something to do, by the instance that has the lease. Where a
  /// lease has to be had first, that alone.
  [[nodiscard]] static std::vector<Decision> possible(Stage& stage) {
    const auto& lane = runtime::lane_lease(lane_of("order-0"));
    std::vector<Decision> steps;
    for (const auto& actor : stage.actors())
      for (const auto loop : quadrille::testing::World::all_loops)
        for (const auto index : actor->instances) {
          const auto& instance = *stage.instances()[index];
          if (!instance.loops || !stage.has_work(instance, loop)) continue;
          const Decision step{Act::step, index, static_cast<std::size_t>(loop), 0};
          if (loop == Loop::leases) return {step};
          const auto& leases = instance.loops->leases();
          if (loop == Loop::dispatcher && !leases.held(lane)) continue;
          if (loop == Loop::relay && !leases.held(runtime::Relay::lease_name)) continue;
          steps.push_back(step);
          break;
        }
    return steps;
  }

  [[nodiscard]] static std::optional<Decision> wait_until(Stage& stage, std::optional<TimePoint> time) {
    if (!time || *time <= stage.clock().now()) return std::nullopt;
    const auto length = std::chrono::ceil<std::chrono::milliseconds>(*time - stage.clock().now());
    return Decision{Act::wait, 0, 0, length.count()};
  }

  /// Everything that may happen here instead of the first of the steps, for later.
  void differ(Stage& stage, const Path& path, const std::vector<Decision>& steps) {
    const auto later = [&](const Decision& decision) {
      paths_.push_back({path.schedule, path.left - 1});
      paths_.back().schedule.push_back(decision);
    };
    if (steps.empty() || steps.front().what == static_cast<std::size_t>(Loop::leases)) return;
    for (const auto& actor : stage.actors())
      if (const auto wait = wait_until(stage, actor->store.next_timer())) later(*wait);
    for (std::size_t i = 1; i < steps.size(); ++i) later(steps[i]);
    const auto loop = static_cast<Loop>(steps.front().what);
    for (std::size_t moment = 0; moment < moments; ++moment)
      for (std::size_t before = 0; before < (loop == Loop::relay ? 2 : 1); ++before) {
        if (!comes_to(loop, static_cast<Moment>(moment))) continue;
        later({Act::crash_at, before, moment, 0});
        if (static_cast<Moment>(moment) != Moment::before_commit)
          later({Act::sleep_at, before, moment, past_the_leases});
      }
    if (loop != Loop::dispatcher) return;
    later({Act::twice, 0, 0, 0});
    later({Act::lose, 0, 0, a_moment});
    later({Act::lose, 0, 0, past_the_timers});
  }

  static bool comes_to(Loop loop, Moment moment) {
    if (moment == Moment::before_publish || moment == Moment::after_publish) return loop == Loop::relay;
    if (moment == Moment::before_ack || moment == Moment::after_ack) return loop == Loop::dispatcher;
    return true;
  }

  /// The last decision is the step that was hit, the one before it what did.
  void note_disturbance(const Schedule& schedule) {
    ++result_.disturbed[schedule.back().text()][schedule[schedule.size() - 2].text()];
  }

  void end(Stage& stage, const Path& path) {
    ++result_.schedules;
    result_.steps += path.schedule.size();
    result_.findings = stage.outcome().findings;
    if (!result_.findings.empty()) result_.failing = path.schedule;
    for (const auto& run : stage.history().runs) {
      for (auto& branch : result_.branches) {
        if (branch.participant != run.participant || branch.step != run.step) continue;
        if (run.again && !branch.said.empty()) continue;  // a run that the rules skip has still got its trigger
        const auto takes = [&](std::string_view said) { return coverage::taken_by(branch, run.trigger, said); };
        if (run.said.empty() ? takes(coverage::nothing) : std::ranges::any_of(run.said, takes)) ++branch.times;
      }
    }
  }

  Cast& cast_;
  const Flaw flaw_;
  Exploration result_;
  std::vector<Path> paths_;
  std::unordered_map<std::size_t, std::size_t> left_at_;  ///< by what had happened
};

}  // namespace

std::string Exploration::text() const {
  std::ostringstream text;
  text << schedules << " schedules of " << steps / std::max<std::size_t>(schedules, 1) << " steps, " << known
       << " pruned at a known state\n";
  for (const auto& [step, disturbances] : disturbed) {
    text << step << ":\n";
    for (const auto& [what, times] : disturbances) text << "  " << times << " times " << what << "\n";
  }
  text << coverage::as_text(branches, false);
  if (findings.empty()) return text.str();
  for (const auto& decision : failing) text << "  " << decision.text() << "\n";
  for (const auto& finding : findings) text << "  => " << finding << "\n";
  return text.str();
}

Exploration explore(Cast& cast, const std::vector<Decision>& orders, std::size_t depth, Flaw flaw) {
  return Explorer(cast, flaw).explore(orders, depth);
}

}  // namespace simulation
