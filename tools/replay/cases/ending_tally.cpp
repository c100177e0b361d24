#include "replay/cases/ending_tally.hpp"

#include "core/timestamp.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/cases/tally.hpp"

#include <algorithm>

namespace quadrille::cases {
namespace {

std::string kind_of_error(const Prediction& prediction) {
  return prediction.is_temporary ? " with a temporary error" : " with a permanent error";
}

std::string ending_change_text(const Prediction& prediction) {
  const auto before = prediction.recorded.empty() ? "" : prediction.recorded + " -> ";
  switch (prediction.kind) {
    case Prediction::Kind::other_ending:
      return before + prediction.predicted;
    case Prediction::Kind::step_fails:
      return before + "fails in " + prediction.reason + kind_of_error(prediction);
    case Prediction::Kind::cannot_tell:
      return before + "cannot tell the ending";
    case Prediction::Kind::same_ending:
      return prediction.recorded + " as before";
  }
  return {};
}

/// A changed event must not be counted among the many sagas in which only the text of a statement differs.
std::string difference_text(const casefile::v1::Run& run) {
  const auto is_effect = [](const std::string& line) { return line.find_first_of("+-~") == 0; };
  if (casefile::recorded_result(run) != casefile::current_result(run)) return result_change_text(run);
  return result_change_text(run) +
         (std::ranges::all_of(run.difference(), is_effect) ? " with other effects" : " with other content");
}

/// The step that the other differences follow from. Empty if no step is known to differ.
std::string first_difference(const SagaRerun& rerun) {
  std::map<std::pair<std::size_t, TimePoint>, std::string> causes_first;
  for (const auto& [program, report] : rerun.reports)
    for (const auto& run : report.run())
      if (is_finding(run))
        causes_first.emplace(std::pair(changed_causes(rerun.saga, run), to_time(run.at())),
                             report.participant() + "." + difference_text(run));
  return causes_first.empty() ? "" : causes_first.begin()->second;
}

}  // namespace

bool may_have_changed(const SagaRerun& rerun) {
  return std::ranges::any_of(rerun.reports, [](const auto& entry) {
    return casefile::has_findings(entry.second) || !entry.second.could_not().empty();
  });
}

void EndingTally::add_unchanged(const SagaRerun& rerun) {
  ++sagas_;
  const auto is_checked = [](const auto& entry) { return casefile::is_fully_checked(entry.second); };
  if (!std::ranges::all_of(rerun.reports, is_checked)) ++partly_checked_;
}

void EndingTally::add_changed(const SagaRerun& rerun, const Prediction& prediction) {
  ++sagas_;
  auto& group = groups_[{prediction.kind, ending_change_text(prediction), first_difference(rerun)}];
  if (group.sagas == 0 && prediction.kind == Prediction::Kind::cannot_tell) group.doubt = prediction.reason;
  ++group.sagas;
  if (group.keys.size() < keys_per_group_) group.keys.push_back(casefile::business_key(rerun.saga));
}

std::string EndingTally::group_text(const Heading& heading, const Group& group) const {
  const auto& [kind, ending, difference] = heading;
  auto text = std::to_string(group.sagas) + " of " + sagas_text(sagas_) + ": " + ending + "\n";
  text += group.sagas == 1 ? "  key:" : "  keys:";
  for (const auto& key : group.keys) text += (&key == group.keys.data() ? " " : ", ") + key;
  if (group.keys.size() < group.sagas)
    text += " and " + std::to_string(group.sagas - group.keys.size()) + " more; --show N lists N keys";
  text += "\n";
  if (!difference.empty()) text += "  first difference: " + difference + "\n";
  if (!group.doubt.empty()) text += "  why: " + group.doubt + "\n";
  return text;
}

std::string EndingTally::as_text() const {
  std::string text;
  for (const auto& [heading, group] : groups_) text += group_text(heading, group);
  if (groups_.empty()) text = "No step differs in " + sagas_text(sagas_) + ".\n";
  if (partly_checked_ > 0)
    text += "Only partly checked, and without a difference: " + sagas_text(partly_checked_) + ".\n";
  return text;
}

}  // namespace quadrille::cases
