#include "replay/cases/ending_tally.hpp"

#include "replay/cases/tally.hpp"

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

std::string conditions_text(const Forecast& forecast) {
  const bool has_result = forecast.prediction.kind != Prediction::Kind::cannot_tell;
  if (!forecast.alone) return has_result && forecast.rests_on_scratch ? " (on the rows of the migrations)" : "";
  const auto& alone = *forecast.alone;
  const auto ending = alone.kind == Prediction::Kind::other_ending ? alone.predicted
                      : alone.kind == Prediction::Kind::step_fails ? "fails in " + alone.reason
                                                                   : "as before";
  return " (" + ending + ", unless other sagas affect it)";
}

}  // namespace

void EndingTally::add(const Forecast& forecast) {
  ++sagas_;
  if (!forecast.may_have_changed) {
    if (!forecast.is_fully_checked) ++partly_checked_;
    return;
  }
  const auto& prediction = forecast.prediction;
  const auto ending = ending_change_text(prediction) + conditions_text(forecast);
  auto& group = groups_[{prediction.kind, ending, forecast.first_difference}];
  if (prediction.kind == Prediction::Kind::cannot_tell && group.sagas == 0) group.doubt = prediction.reason;
  group.has_other_doubts |= prediction.kind == Prediction::Kind::cannot_tell && prediction.reason != group.doubt;
  ++group.sagas;
  if (group.keys.size() < keys_per_group_) group.keys.push_back(forecast.key);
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
  if (!group.doubt.empty())
    text += "  why" + (group.has_other_doubts ? ", for " + group.keys.front() : "") + ": " + group.doubt + "\n";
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
