#include "runtime/webhooks/notice_order.hpp"

namespace quadrille::runtime {

bool is_ahead(const WaitingMessage& notice, const PlaceInLine& place) {
  if (!notice.keeps_its_place() || notice.version >= place.arrival) return false;
  // Until its first try, a notice may be for any aggregate.
  if (notice.aggregate.empty() ? !notice.is_untried() : notice.aggregate != place.aggregate) return false;
  // On a shared aggregate, one saga's notice may wait for an operator, and must not stop the other sagas meanwhile.
  return notice.saga_id.empty() || place.saga_id.empty() || notice.saga_id == place.saga_id;
}

std::set<std::string> jobs_with_standing_calls(std::span<const CallRecord> calls) {
  std::set<std::string> jobs;
  for (const auto& call : calls)
    if (call.is_pending() && call.stands()) jobs.insert(call.job);
  return jobs;
}

bool is_behind_in_line(const WaitingMessage& notice, std::span<const WaitingMessage> in_line,
                       const std::function<bool(const WaitingMessage&)>& waits_for_call) {
  const PlaceInLine place{notice.aggregate, notice.saga_id, notice.version};
  std::size_t passed = 0;
  for (const auto& other : in_line) {
    if (other.aggregate != notice.aggregate || other.version >= notice.version) continue;
    // A step with a standing call lets some work pass while it waits for something, which may be this very notice.
    const bool may_be_awaited = waits_for_call(other) && !waits_for_call(notice);
    if (is_ahead(other, place) && !may_be_awaited) return true;
    ++passed;
  }
  // The line may be longer than the part that was read.
  return passed >= BatchStart::max_notices_in_line;
}

}  // namespace quadrille::runtime
