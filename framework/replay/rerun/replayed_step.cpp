#include "replay/rerun/replayed_step.hpp"

#include "core/sql_statement.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"

namespace quadrille::rerun {
namespace {

[[noreturn]] void throw_recorded(const control::v1::Effect& effect) {
  using control::v1::Effect;
  auto text = to_text(effect.error());
  if (effect.exception() == Effect::OTHER) throw std::runtime_error(text);
  const auto disposition = effect.exception() == Effect::RETRY ? Disposition::retry : Disposition::park;
  if (!effect.sqlstate().empty()) throw SqlError({disposition, text}, effect.sqlstate(), effect.constraint());
  if (effect.exception() != Effect::UNKNOWN_RESULT) throw Error(disposition, text);
  // Unknown puts fixed words around the name of the call.
  const std::string frame = Unknown("\n").what();
  if (text.size() >= frame.size()) text = text.substr(frame.find('\n'), text.size() - frame.size() + 1);
  throw Unknown(text);
}

}  // namespace

const google::protobuf::Message* ReplayedStep::recorded_outcome() const {
  const auto* outcome = EffectStep::recorded_outcome();
  if (outcome != nullptr) comparison_.note_derived_answer();
  return outcome;
}

void ReplayedStep::perform(Effect& effect, const std::function<void()>& execute) const {
  const auto* recorded = comparison_.match(effect);
  // The step may have caught the exception by a type that replay cannot throw.
  const bool usable = recorded != nullptr && !recorded->redacted_result() &&
                      (recorded->exception() != Effect::OTHER || comparison_.ended_step(*recorded));
  if (!usable) {
    if (effect.function() == "hold" || (effect.function() == "add" && effect.argument(1).starts_with('-')))
      watch_.said_no = comparison_.assume_refusal(effect, watch_.said_no);
    execute();
    return;
  }
  if (recorded->exception() != Effect::NONE) throw_recorded(*recorded);
  const auto& function = effect.function();
  if (function == "hold" || function == "add") watch_.said_no = recorded->number() == 0;
  // Local effects still run, for the report's balances and for a scratch database.
  if (function != "outside" && function != "calls" && (function != "sql" || !asks_for_rows(effect.argument(0))))
    execute();
  effect = *recorded;
}

}  // namespace quadrille::rerun
