#include "checker/asyncapi/observe/mined_saga.hpp"

#include <algorithm>
#include <cmath>
#include <set>

namespace quadrille::observe {
namespace {

/// The first runs, and later ones that have a rare type.
std::vector<SagaRun> choose_examples(const RunSource& source) {
  constexpr std::size_t usual_messages = 20'000;
  constexpr std::size_t max_messages = 200'000;
  constexpr std::size_t wanted_per_type = 200;
  std::vector<SagaRun> examples;
  std::vector<std::size_t> kept(source.types);
  std::size_t messages = 0;
  source.each([&](const SagaRun& run) {
    const auto is_rare = [&](const Occurrence& message) { return kept[message.type] < wanted_per_type; };
    const auto limit = std::ranges::any_of(run.messages, is_rare) ? max_messages : usual_messages;
    if (messages >= limit || run.messages.front().at < source.from) return;
    for (const auto& message : run.messages) ++kept[message.type];
    messages += examples.emplace_back(run).messages.size();
  });
  return examples;
}

/// Counts durations in buckets that each are 1 % wider than the one before.
class Durations {
 public:
  void add(TimePoint::duration time) {
    ++buckets_[std::lround(std::log1p(static_cast<double>(std::max<std::int64_t>(time.count(), 0))) * 100)];
  }

  [[nodiscard]] TimePoint::duration median(std::size_t count) const {
    auto bucket = buckets_.begin();
    for (auto passed = bucket->second; 2 * passed < count; passed += bucket->second) ++bucket;
    return TimePoint::duration(std::llround(std::expm1(static_cast<double>(bucket->first) / 100)));
  }

 private:
  std::map<long, std::size_t> buckets_;
};

class RunCounter {
 public:
  explicit RunCounter(const RunSource& source)
      : source_(source), finder_(choose_examples(source), source.types, source.evidence) {}

  void add(const SagaRun& run) {
    if (run.messages.front().at < source_.from || !finder_.begins_normally(run)) {
      ++saga_.incomplete;
      return;
    }
    ++saga_.runs;
    const auto causes = finder_.causes_in(run);
    std::vector<std::size_t> depths(causes.size());
    std::set<TypePair> links;
    std::size_t deepest = 0;  // a short side branch may come later, but does not end the saga
    for (std::size_t place = 0; place < causes.size(); ++place) {
      const auto& message = run.messages[place];
      ++saga_.counts[message.type];
      if (causes[place].empty()) saga_.starts[message.type].add(run.key);
      for (const auto cause : causes[place]) {
        const auto pair = *links.emplace(run.messages[cause].type, message.type).first;
        saga_.links[pair].add(run.key);
        saga_.links[pair].recorded |= message.cause != 0 && message.cause == run.messages[cause].id;
        durations_[pair].add(message.at - run.messages[cause].at);
        depths[place] = std::max(depths[place], depths[cause] + 1);
      }
      if (depths[place] >= depths[deepest]) deepest = place;
    }
    add_ending(run.key, run.messages[deepest], {links.begin(), links.end()});
  }

  MinedSaga finish() {
    for (auto& [pair, link] : saga_.links) link.median = durations_.at(pair).median(link.count);
    const auto usual = std::ranges::max_element(paths_, {}, [](const auto& path) { return path.second.count; });
    if (usual != paths_.end()) {
      saga_.usual = usual->second;
      saga_.usual_ending = usual->first.first;
      for (const auto& pair : usual->first.second) saga_.links.at(pair).usual = true;
    }
    std::multimap<std::size_t, std::size_t, std::greater<>> starts;
    for (const auto& [type, start] : saga_.starts) starts.emplace(start.count, type);
    for (const auto& [count, type] : starts) {
      const auto known = std::ssize(saga_.order);
      visit(type);
      std::reverse(saga_.order.begin() + known, saga_.order.end());
    }
    return std::move(saga_);
  }

 private:
  void add_ending(const std::string& key, const Occurrence& last, std::vector<TypePair> links) {
    constexpr std::size_t max_paths = 5'000;
    if (last.at + 2 * finder_.longest_wait(last.type) > source_.to) {
      ++saga_.open;
      return;
    }
    saga_.endings[last.type].add(key);
    const std::pair path(last.type, std::move(links));
    if (paths_.size() < max_paths || paths_.contains(path)) paths_[path].add(key);
  }

  /// A depth-first search, which finds the links that close a loop. It appends each type after its effects.
  void visit(std::size_t type) {
    if (!is_on_path_.emplace(type, true).second) return;
    for (auto link = saga_.links.lower_bound({type, 0}); link != saga_.links.lower_bound({type + 1, 0}); ++link) {
      visit(link->first.second);
      link->second.loops = is_on_path_.at(link->first.second);
    }
    is_on_path_[type] = false;
    saga_.order.push_back(type);
  }

  const RunSource& source_;
  const CauseFinder finder_;
  MinedSaga saga_;
  std::map<TypePair, Durations> durations_;
  std::map<std::pair<std::size_t, std::vector<TypePair>>, MinedSaga::Count> paths_;  ///< by ending and links
  std::map<std::size_t, bool> is_on_path_;                                           ///< of each visited type
};

}  // namespace

MinedSaga mine_saga(const RunSource& source) {
  RunCounter counter(source);
  source.each([&](const SagaRun& run) { counter.add(run); });
  return counter.finish();
}

}  // namespace quadrille::observe
