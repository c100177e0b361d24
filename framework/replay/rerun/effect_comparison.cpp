#include "replay/rerun/effect_comparison.hpp"

#include "core/sql_shape.hpp"
#include "core/utf8.hpp"
#include "replay/casefile/effect_text.hpp"
#include "runtime/records/resource_effects.hpp"

#include <algorithm>
#include <cstdlib>

namespace quadrille::rerun {
namespace {

bool is_same_call(const control::v1::Effect& recorded, const control::v1::Effect& call) {
  if (recorded.function() != call.function() || recorded.argument_size() != call.argument_size()) return false;
  const auto& redacted = recorded.redacted_argument();
  for (int i = 0; i < call.argument_size(); ++i)
    if (recorded.argument(i) != call.argument(i) &&
        std::count(redacted.begin(), redacted.end(), static_cast<std::uint32_t>(i)) == 0)
      return false;
  return true;
}

}  // namespace

EffectComparison::EffectComparison(const control::v1::StepRecord& record) : record_(&record) {
  if (record.truncated()) unchecked_.insert("effects beyond the size limit of a step record");
  for (const auto& effect : record.effect()) {
    unused_.push_back(&effect);
    if (effect.redacted_result() || !effect.redacted_argument().empty())
      unchecked_.insert("redacted arguments and answers; export with --with-personal-data");
  }
}

const control::v1::Effect* EffectComparison::match(const Effect& call) {
  const auto found =
      std::ranges::find_if(unused_, [&](const Effect* recorded) { return is_same_call(*recorded, call); });
  if (found == unused_.end()) {
    if (!unused_.empty() || !record_->truncated()) added_.push_back(call);
    return nullptr;
  }
  if (found != unused_.begin() && reordered_.empty())
    reordered_ = "~ " + casefile::call_text(call) + " now precedes " + casefile::call_text(*unused_.front());
  const auto* recorded = *found;
  unused_.erase(found);
  return recorded;
}

const control::v1::Effect* EffectComparison::counterpart(const Effect& changed) {
  for (const auto* recorded : unused_) {
    if (recorded->function() != changed.function() || recorded->argument().empty()) continue;
    const bool fits = changed.function() == "sql" ? asks_for_rows(recorded->argument(0))
                                                  : casefile::call_kind(*recorded) == casefile::call_kind(changed);
    if (fits && replaced_.insert(recorded).second) return recorded;
  }
  return nullptr;
}

std::ptrdiff_t EffectComparison::new_requests() const { return std::ranges::count_if(added_, runtime::is_request); }

bool EffectComparison::omits_requests() const {
  return std::ranges::any_of(unused_, [](const Effect* recorded) { return runtime::is_request(*recorded); });
}

bool EffectComparison::takes_less_than_granted(const Effect& call) const {
  const bool is_only_change = added_.size() == 1 && !unused_.empty() && !record_->truncated();
  if (!is_only_change || call.function() != "add" || call.argument_size() < 2) return false;
  // Every earlier effect has been repeated, so the balance is the one that the recorded take has met.
  const auto& recorded = *unused_.front();
  if (recorded.function() != "add" || !recorded.redacted_argument().empty()) return false;
  const auto amount = [](const Effect& take) { return std::strtoll(take.argument(1).c_str(), nullptr, 10); };
  const bool was_granted = recorded.number() != 0 && recorded.exception() == Effect::NONE;
  return was_granted && recorded.argument(0) == call.argument(0) && amount(recorded) <= amount(call);
}

bool EffectComparison::assume_refusal(const Effect& call, bool has_failed) {
  if (takes_less_than_granted(call)) return false;
  if (guessed_resource_.empty() && !call.argument().empty()) guessed_resource_ = to_text(call.argument(0));
  const bool is_refused =
      (record_->truncated() && has_failed) || std::ranges::any_of(record_->effect(), [](const Effect& effect) {
        return (effect.function() == "hold" || effect.function() == "add") && effect.number() == 0;
      });
  if (!record_->truncated())
    unchecked_.insert("whether a new or changed " + call.function() +
                      " finds enough of its resource available; assumed: " + (is_refused ? "no" : "yes"));
  return is_refused;
}

bool EffectComparison::ended_step(const Effect& recorded) const {
  return !record_->error().empty() && &recorded == &*record_->effect().rbegin();
}

std::vector<std::string> EffectComparison::differences_in_undoing() const {
  std::vector<std::string> lines;
  for (const auto& recorded : record_->effect())
    if (recorded.has_is_undone() && recorded.is_undone() != undone_.contains(&recorded))
      lines.push_back("~ " + casefile::call_text(recorded) + (recorded.is_undone() ? " now stays" : " is now undone"));
  return lines;
}

std::vector<std::string> EffectComparison::differences(bool ran_to_end) const {
  std::vector<std::string> lines;
  for (const auto* effect : unused_)
    if (ran_to_end || (!added_.empty() && lines.empty())) lines.push_back("- " + casefile::call_text(*effect));
  for (const auto& effect : added_) lines.push_back("+ " + casefile::call_text(effect));
  if (lines.empty() && !reordered_.empty()) lines.push_back(reordered_);
  return lines;
}

}  // namespace quadrille::rerun
