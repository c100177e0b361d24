#include "runtime/waits/old_answers.hpp"

#include "runtime/calls/step_calls.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

std::string whole_request(const std::string& request) { return request; }

std::string request_without_values(const std::string& request) {
  auto target = request.substr(0, request.find_first_of("{="));
  std::erase_if(target, [](char letter) { return letter >= '0' && letter <= '9'; });
  return target;
}

bool can_answer(const CallRecord& made, const detail::OutsideCall& call) {
  if (made.has_answer() && made.answer) return true;
  const bool is_lost = made.is_unknown() || made.is_dismissed();
  return is_lost && call.terms.answer_if_lost.has_value();
}

}  // namespace

std::shared_ptr<const bool> use_of_answer(const detail::OutsideCall& call) {
  // The provider client reports each use. Step::call() hands its value to the step, which may do anything with it.
  if (call.is_answer_used) return call.is_answer_used;
  const bool is_call_once = call.terms.answer_if_lost.has_value();
  return std::make_shared<bool>(!is_call_once && !call.returns_nothing);
}

bool OldAnswers::answer(detail::OutsideCall& call) { return give(call, whole_request); }

bool OldAnswers::answer_similar(detail::OutsideCall& call) { return give(call, request_without_values); }

bool OldAnswers::give(detail::OutsideCall& call, Comparable comparable) {
  const auto request = comparable(StepCalls::stored_request(call.request));
  const auto same = std::ranges::find_if(unclaimed_, [&](const CallRecord& made) {
    return comparable(made.request) == request && can_answer(made, call);
  });
  if (same == unclaimed_.end()) return false;
  call.answer = same->has_answer() ? same->answer : std::string(call.terms.answer_if_lost.value_or(""));
  given_.push_back({std::move(*same), use_of_answer(call)});
  unclaimed_.erase(same);
  return true;
}

std::vector<CallRecord> OldAnswers::given() const {
  std::vector<CallRecord> calls;
  calls.reserve(given_.size());
  for (const auto& one : given_) calls.push_back(one.call);
  return calls;
}

std::vector<CallRecord> OldAnswers::used() const {
  std::vector<CallRecord> calls;
  for (const auto& one : given_)
    if (*one.is_used) calls.push_back(one.call);
  return calls;
}

bool counts_as_repetition(const UseOfOldAnswer& use) {
  // A paid order's step reads the id of its capture or invoice, and no further payment can hide behind that.
  if (use.follows_success) return use.is_usual_notice || use.has_fresh_input;
  // After a failure, the customer may have paid since.
  return use.is_usual_notice && use.has_fresh_input;
}

}  // namespace quadrille::runtime
