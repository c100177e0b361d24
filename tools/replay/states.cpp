#include "replay/states.hpp"

#include "core/utf8.hpp"
#include "replay/step_runs.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <set>

namespace quadrille::replay {
namespace {

using control::v1::HistoryPage;
using control::v1::StateQuery;

HistoryPage states_of(const std::vector<StateQuery>& queries, const AskParticipant& ask) {
  constexpr std::chrono::seconds patience{20};
  const auto deadline = std::chrono::steady_clock::now() + patience;
  HistoryPage states;
  std::string failure;
  for (const auto& query : queries) {
    control::v1::HistoryQuery question;
    auto& spans = *(*question.mutable_states() = query).mutable_span();
    while (!spans.empty() && failure.empty()) {
      try {
        if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("it was not computed within 20 s");
        const auto page = ask(query.participant(), question);
        if (page.state().empty()) throw std::runtime_error(query.participant() + " answered without a state");
        states.mutable_state()->MergeFrom(page.state());
        spans.DeleteSubrange(0, std::min(spans.size(), page.state_size()));
      } catch (const std::exception& error) {
        failure = to_text(error.what());
      }
    }
    for (const auto& span : spans) {
      auto& missing = *states.add_state();
      missing.set_participant(query.participant());
      missing.set_key(query.key());
      *missing.mutable_span() = span;
      missing.set_unavailable(failure);
    }
  }
  return states;
}

}  // namespace

std::vector<StateQuery> state_queries(const casefile::v1::Case& one, const contract::Model& model) {
  constexpr std::size_t bytes_per_saga = 8U << 20U;
  const auto runs = step_runs(one, model);
  std::map<std::pair<std::string, std::string>, std::set<std::pair<std::uint64_t, std::uint64_t>>> spans;
  for (const auto& run : runs)
    if (run.versions) spans[{run.participant, run.key}].insert(*run.versions);
  std::vector<StateQuery> queries;
  for (const auto& [aggregate, versions] : spans) {
    auto& query = queries.emplace_back();
    query.set_participant(aggregate.first);
    query.set_key(aggregate.second);
    query.set_max_bytes(static_cast<std::uint32_t>(std::max<std::size_t>(bytes_per_saga / runs.size(), 1)));
    for (const auto& [before, after] : versions) {
      auto& span = *query.add_span();
      span.set_before(before);
      span.set_after(after);
    }
  }
  return queries;
}

void add_states(casefile::v1::Case& one, const contract::Model& model, const AskParticipant& ask) {
  std::map<std::string, std::vector<StateQuery>> by_participant;
  for (auto& query : state_queries(one, model)) by_participant[query.participant()].push_back(std::move(query));
  std::vector<std::future<HistoryPage>> answers;
  answers.reserve(by_participant.size());
  for (const auto& entry : by_participant)
    answers.push_back(std::async(std::launch::async, [&] { return states_of(entry.second, ask); }));
  for (auto& answer : answers) one.mutable_header()->mutable_state()->MergeFrom(answer.get().state());
}

}  // namespace quadrille::replay
