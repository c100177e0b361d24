#include "checker/asyncapi/observe/mined_saga.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <random>
#include <set>

namespace quadrille::observe {
namespace {

using std::chrono::microseconds;

/// A random flow of sequences, choices, forks with joins, loops and side branches, which can be played many times.
class RandomFlow {
 public:
  explicit RandomFlow(unsigned seed) : random_(seed) {
    if (seed % 3 == 0) next_kinds_ = {5, 4};  // a side branch in a loop, which chance rarely gives
    for (const int depth : {0, 2, 0, 2}) parts_.push_back(block(depth));
  }

  SagaRun play(int number) {
    run_ = {std::to_string(number), {}};
    Messages last;
    for (const auto& part : parts_) last = part(last);
    std::ranges::stable_sort(run_.messages, {}, &Occurrence::at);
    return run_;
  }

  std::size_t types = 0;
  std::map<TypePair, std::size_t> links;  ///< how often each was the latest cause
  std::set<TypePair> joins;
  std::set<TypePair> loops;  ///< that were played

 private:
  using Messages = std::vector<Occurrence>;
  using Block = std::function<Messages(const Messages& causes)>;

  // The distributions of the standard library differ between its implementations.
  double fraction() { return static_cast<double>(random_()) / static_cast<double>(std::mt19937::max()); }

  Block message() {
    return [this, type = types++, speed = 1000 * std::exp(3 * fraction())](const Messages& causes) {
      TimePoint at{};
      for (const auto& cause : causes) at = std::max(at, cause.at);
      for (const auto& cause : causes) {
        links[{cause.type, type}] += cause.at == at ? 1U : 0U;
        if (causes.size() > 1) joins.emplace(cause.type, type);
        if (cause.type >= type) loops.emplace(cause.type, type);
      }
      at += microseconds(std::lround(speed * std::exp(4 * fraction())));
      return Messages{run_.messages.emplace_back(Occurrence{type, at})};
    };
  }

  unsigned next_kind() {
    if (next_kinds_.empty()) return static_cast<unsigned>(random_() % 6);
    const auto kind = next_kinds_.back();
    next_kinds_.pop_back();
    return kind;
  }

  Block block(int depth) {
    const auto kind = depth == 0 ? 0 : next_kind();
    const auto head = message();
    if (kind == 0) return head;
    const auto one = block(depth - 1);
    if (kind == 1) return [=](const Messages& causes) { return one(head(causes)); };
    if (kind == 5)
      return [=](const Messages& causes) {
        auto fork = head(causes);
        one(fork);
        return fork;
      };
    const auto other = block(kind == 4 ? 0 : depth - 1);
    if (kind == 2) return [=, this](const Messages& causes) { return (fraction() < 0.65 ? one : other)(head(causes)); };
    const auto tail = message();
    if (kind == 3)
      return [=](const Messages& causes) {
        const auto fork = head(causes);
        auto both = one(fork);
        for (const auto& last : other(fork)) both.push_back(last);
        return tail(both);
      };
    return [=, this](const Messages& causes) {
      auto last = one(head(causes));
      while (fraction() < 0.3) last = one(head(other(last)));
      return tail(last);
    };
  }

  std::mt19937 random_;
  std::vector<unsigned> next_kinds_;  ///< the last comes first
  std::vector<Block> parts_;
  SagaRun run_;
};

MinedSaga mine_runs(const std::vector<SagaRun>& runs, RunSource source) {
  source.each = [&](const auto& take) { std::ranges::for_each(runs, take); };
  return mine_saga(source);
}

TEST(MinedSagas, RandomFlowsAreRecoveredFromTheOrderOfTheirMessages) {
  constexpr int sagas = 400;
  std::size_t joins = 0;
  std::size_t loops = 0;
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    RandomFlow flow(seed);
    std::vector<SagaRun> runs;
    for (int i = 0; i < sagas; ++i) runs.push_back(flow.play(i));
    const auto saga = mine_runs(runs, {flow.types, {}});
    EXPECT_EQ(saga.runs, runs.size());
    std::set<TypePair> looping;
    for (const auto& [pair, link] : saga.links) {
      EXPECT_TRUE(flow.links.contains(pair))
          << "invented " << pair.first << " -> " << pair.second << ", " << link.count;
      if (link.loops) looping.insert(pair);
    }
    // The order does not show that a join waits for a branch which is almost never the last.
    for (const auto& [pair, count] : flow.links)
      EXPECT_TRUE(saga.links.contains(pair) || (flow.joins.contains(pair) && 5 * count < saga.counts.at(pair.first)))
          << "missed " << pair.first << " -> " << pair.second << ", " << count;
    EXPECT_EQ(looping, flow.loops);
    joins += flow.joins.size();
    loops += flow.loops.size();
  }
  EXPECT_GT(std::min(joins, loops), 20U) << "the generator must produce both";
}

/// Each letter is a type, with a for 0. The messages are a millisecond apart.
SagaRun run_of(const std::string& letters) {
  SagaRun run{letters, {}};
  for (const char letter : letters)
    run.messages.push_back(
        {static_cast<std::size_t>(letter - 'a'), TimePoint(microseconds(1000 * std::ssize(run.messages)))});
  return run;
}

std::string links_of(const MinedSaga& saga) {
  std::string text;
  for (const auto& [pair, link] : saga.links)
    text += std::string{static_cast<char>('a' + pair.first), static_cast<char>('a' + pair.second)} +
            std::to_string(link.count) + (link.usual ? "! " : " ");
  return text;
}

TEST(MinedSagas, HaveCountsMediansEndingsAndTheUsualPath) {
  std::vector runs{run_of("abcd"), run_of("acbd"), run_of("abcd"), run_of("ae"), run_of("ab"), run_of("bcd")};
  for (auto& message : runs[4].messages) message.at += microseconds(2000);  // it has only just begun
  const auto saga = mine_runs(runs, {.types = 5, .each = {}, .to = TimePoint(microseconds(3500))});
  EXPECT_EQ(links_of(saga), "ab4! ac3! ae1 bd3! cd3! ");
  EXPECT_NEAR(static_cast<double>(microseconds(saga.links.at({0, 2}).median).count()), 2000, 20);
  EXPECT_EQ(saga.usual.count, 3U);
  EXPECT_EQ(saga.endings.size(), 2U);
  EXPECT_EQ(saga.endings.at(4).example, "ae");
  EXPECT_EQ(saga.open, 1U);
  EXPECT_EQ(saga.incomplete, 1U);
}

TEST(MinedSagas, AFastBranchIsNoCauseOfASlowOne) {
  std::mt19937 random(1);
  std::vector<SagaRun> runs(300, run_of("abc"));
  for (auto& run : runs) {
    run.messages[1].at = TimePoint(microseconds(1000 + random() % 1000));
    run.messages[2].at = TimePoint(microseconds(9000 + random() % 1000));
  }
  EXPECT_EQ(links_of(mine_runs(runs, {3, {}})), "ab300! ac300! ");
}

TEST(MinedSagas, CausationIdsAndConsumersOutweighTheOrder) {
  auto run = run_of("abc");
  EXPECT_EQ(links_of(mine_runs({run}, {3, {}})), "ab1! bc1! ");
  EXPECT_EQ(links_of(mine_runs({run}, {3, {}, {{{0, 2}, Evidence::sent}}})), "ab1! ac1! ");
  EXPECT_EQ(links_of(mine_runs({run}, {3, {}, {{{0, 2}, Evidence::consumed}, {{1, 2}, Evidence::sent}}})),
            "ab1! ac1! ");
  run.messages[0].id = run.messages[2].cause = hash_of_id("first");
  EXPECT_EQ(links_of(mine_runs({run}, {3, {}})), "ab1! ac1! ");
}

}  // namespace
}  // namespace quadrille::observe
