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

}  // namespace

void EndingTally::add(const Forecast& forecast) {
  ++sagas_;
  if (!forecast.may_have_changed) {
    if (!forecast.is_fully_checked) ++partly_checked_;
    return;
  }
  const auto& prediction = forecast.prediction;
  const auto alone = forecast.alone ? ending_change_text(*forecast.alone) : "";
  auto& group = groups_[{prediction.kind, ending_change_text(prediction), alone, forecast.first_difference}];
  if (group.sagas == 0 && prediction.kind == Prediction::Kind::cannot_tell) group.doubt = prediction.reason;
  ++group.sagas;
  if (group.keys.size() < keys_per_group_) group.keys.push_back(forecast.key);
}

std::string EndingTally::group_text(const Heading& heading, const Group& group) const {
  const auto& [kind, ending, alone, difference] = heading;
  auto text = std::to_string(group.sagas) + " of " + sagas_text(sagas_) + ": " + ending + "\n";
  text += group.sagas == 1 ? "  key:" : "  keys:";
  for (const auto& key : group.keys) text += (&key == group.keys.data() ? " " : ", ") + key;
  if (group.keys.size() < group.sagas)
    text += " and " + std::to_string(group.sagas - group.keys.size()) + " more; --show N lists N keys";
  text += "\n";
  if (!difference.empty()) text += "  first difference: " + difference + "\n";
  if (!group.doubt.empty()) text += "  why: " + group.doubt + "\n";
  if (!alone.empty()) text += "  if the other sagas do not affect it: " + alone + "\n";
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
