#include "runtime/calls/call_decision.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

// Whether the present run of the step has already come to a call; see KnownCall::is_reached.
constexpr bool reached = true;
constexpr bool not_reached = false;

template <class Matches>
std::optional<std::size_t> first_call(std::span<const KnownCall> journal, bool is_reached, const Matches& matches) {
  for (std::size_t i = 0; i < journal.size(); ++i)
    if (journal[i].is_reached == is_reached && matches(*journal[i].record)) return i;
  return std::nullopt;
}

/// An earlier run has caught this call's error and gone on to another call, so this run has to take the same path.
bool replays_error(std::span<const KnownCall> journal, const CallRecord& call) {
  const bool was_caught = call.thrown != CallRecord::Thrown::nothing;
  return was_caught && later_call(journal, call, not_reached);
}

bool is_same(std::span<const KnownCall> journal, const CallRecord& call, const CallRequest& request) {
  if (call.request != request.request) return false;
  return !call.is_dismissed() || replays_error(journal, call);
}

/// A call that this run has already made without an answer, as in a step's own retry loop.
std::optional<std::size_t> repeated_call(std::span<const KnownCall> journal, const CallRequest& request) {
  return first_call(journal, reached, [&](const CallRecord& call) {
    if (!is_same(journal, call, request) || call.has_answer()) return false;
    return call.is_unknown() || !later_call(journal, call, reached);
  });
}

/// Sending it again is a new effect. An operator's resend is not, and clears `first_sent_at`.
bool was_not_applied(std::span<const KnownCall> journal, const CallRecord& call) {
  return !call.stands() && !replays_error(journal, call) && call.first_sent_at != TimePoint{};
}

bool repeats_dismissed_call(std::span<const KnownCall> journal, const CallRequest& request) {
  const auto is_its_twin = [&](const CallRecord& call) {
    return call.request == request.request && call.is_dismissed();
  };
  return first_call(journal, not_reached, is_its_twin).has_value();
}

/// A call of an earlier run that may have had its effect, and that this run has not come to.
std::optional<std::size_t> passed_call(std::span<const KnownCall> journal) {
  for (std::size_t i = 0; i < journal.size(); ++i) {
    const auto& call = journal[i];
    if (call.is_reached || call.is_left_out) continue;
    if (call.record->stands() && !call.record->is_confirmed()) return i;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::size_t> later_call(std::span<const KnownCall> journal, const CallRecord& call, bool is_reached) {
  return first_call(journal, is_reached,
                    [&](const auto& later) { return later.stands() && later.position > call.position; });
}

bool may_resend(const CallRecord& call, ResendWindow window, TimePoint now) {
  return !call.stands() || call.first_sent_at == TimePoint{} || window.count() < 0 ||
         std::max(now, call.first_sent_at) < call.first_sent_at + window;
}

CallDecision decide_call(std::span<const KnownCall> journal, const CallRequest& request) {
  using enum CallDecision::Action;
  using Reason = CallDecision::Reason;

  // Rule 1: repeating an unanswered request is the same call. Otherwise it is the next one with that request.
  auto index = request.begun;
  if (!index) {
    index = repeated_call(journal, request);
    if (index && later_call(journal, *journal[*index].record, reached)) return {park, *index, Reason::may_be_reversed};
  }
  if (!index)
    index = first_call(journal, not_reached, [&](const CallRecord& call) { return is_same(journal, call, request); });

  // Rule 3: no new call is made past one that stands.
  const bool is_new = !index || was_not_applied(journal, *journal[*index].record);
  // The step does something else than before, unless it makes a dismissed request again.
  const bool replaces = is_new && !request.begun && !repeats_dismissed_call(journal, request);
  if (const auto passed = passed_call(journal); replaces && passed) return {park, *passed, Reason::passed_over};
  if (!index) return {begin, 0, Reason::none, replaces};

  // Rules 2 and 4: a stored result is replayed, and any other call is sent within its window.
  const auto& known = *journal[*index].record;
  if (known.handed_over) return {park, *index, Reason::compensated, replaces};
  // An answer that was too large, or has expired, is not stored. The provider repeats it for the same key.
  if (known.has_answer() && known.answer) return {replay_answer, *index};
  if (replays_error(journal, known)) return {replay_error, *index};
  if (request.is_claimed || may_resend(known, request.resend_within, request.now))
    return {send, *index, Reason::none, replaces};
  return {park, *index, Reason::window_ended};
}

}  // namespace quadrille::runtime
