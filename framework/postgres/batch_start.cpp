#include "postgres/batch_start.hpp"

#include "postgres/pending_rows.hpp"

namespace quadrille::postgres {

BatchStart start_batch(Session& session, const BatchStart::Question& question) {
  // In this order: nothing is looked at before what protects it is locked.
  std::vector<Command> commands;
  if (!question.leases.empty()) commands.push_back(ask_leases(question.leases, question.owner));
  if (!question.keys.empty()) commands.push_back(ask_claims(question.consumer, question.keys));
  if (!question.heard.empty()) {
    commands.push_back(ask_applied(question.consumer, question.heard));
    commands.push_back(ask_waiting_streams(question.consumer, question.heard, question.reacts));
  }
  // An operator who discards a notice holds its row, and stores a response that makes its next delivery a duplicate.
  if (!question.pending.empty()) commands.push_back(ask_pending(question.pending));
  const bool asks_calls = !question.keys_of_calls.empty() || !question.commands.empty();
  if (!question.aggregates.empty()) commands.push_back(ask_histories(question.aggregates, question.shape));
  if (asks_calls) commands.push_back(ask_calls(question.keys_of_calls, question.commands));
  if (!question.requests.empty()) commands.push_back(ask_responses(question.requests));
  if (!question.whole_streams.empty()) commands.push_back(ask_histories(question.whole_streams, {}));
  if (!question.notice_streams.empty())
    commands.push_back(ask_waiting_streams(question.notice_queue, question.notice_streams, {}));
  if (!question.notice_aggregates.empty())
    commands.push_back(
        ask_notices_in_line(question.notice_queue, question.notice_aggregates, BatchStart::max_notices_in_line));
  if (commands.empty() && !session.has_unsent()) return {.leases_held = true};
  const auto answers = session.run_all(std::move(commands));
  auto answer = answers.begin();
  BatchStart start{.leases_held = question.leases.empty() || read_leases(*answer++, question.leases)};
  if (!question.keys.empty()) start.claimed = read_claims(*answer++, question.keys);
  if (!question.heard.empty()) {
    start.applied = read_applied(*answer++);
    start.waiting = read_applied(*answer++);
  }
  if (!question.pending.empty()) start.pending = to_pending(*answer++, question.pending);
  if (!question.aggregates.empty()) start.histories = read_histories(*answer++);
  if (asks_calls) start.calls = read_calls(*answer++);
  if (!question.requests.empty()) start.responses = to_responses(*answer++);
  if (!question.whole_streams.empty()) start.first_pages = read_histories(*answer++);
  if (!question.notice_streams.empty()) start.oldest_notices = read_applied(*answer++);
  if (!question.notice_aggregates.empty()) start.notices_in_line = to_pending(*answer++);
  return start;
}

}  // namespace quadrille::postgres
